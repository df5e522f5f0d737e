// expo-notifications and expo-task-manager, with the rules of FirebaseMessagingDelegate.kt, ExpoHandlingDelegate.kt,
// NotificationsEmitter.kt and NotificationSerializer.java.
import { randomUUID } from 'node:crypto';

const TAP = 'expo.modules.notifications.actions.DEFAULT';
const TASK_EVENT = 'TaskManager.executeTask';

/** LegacyEventEmitter uses a module with this property as it is. */
const emitter = (name, members) => ({ [name]: { __expo_module_name__: name, ...members } });

export default function notifications(phone) {
  const { options, engine } = phone;
  // The system keeps all of this while the app is not running.
  const system = (phone.kept.notifications ??= {
    shown: new Map(),
    channels: new Set(),
    categories: new Map(),
    tasks: new Set(),
    token: randomUUID(),
  });
  const running = new Map();
  const isForeground = () => options.appState === 'active' && !engine.isStopped;
  // A response without a listener waits for the next start.
  let lastResponse = system.pendingResponse ?? null;
  system.pendingResponse = undefined;

  function present(identifier, content, trigger) {
    system.shown.set(identifier, { date: Date.now(), request: { identifier, content, trigger } });
  }

  function runTasks(data) {
    const runs = [...system.tasks].map((taskName) => {
      const eventId = randomUUID();
      running.set(eventId, taskName);
      phone.emitExpo('ExpoTaskManager', TASK_EVENT, { data, error: null, executionInfo: { eventId, taskName } });
      return phone.until(`the task ${taskName} has finished`, () => !running.has(eventId));
    });
    return Promise.all(runs);
  }

  /** Returns the phone that runs the app. Android starts a dead app without a screen, unless it is to be opened. */
  function wake(isOpened) {
    if (!engine.isStopped) return phone;
    return phone.restart(isOpened ? {} : { isHeadless: true, appState: 'background' });
  }

  async function receivePush(data) {
    const remoteMessage = {
      data: { dataString: data.body ?? null, ...data },
      notification: null,
      sentTime: Date.now(),
    };
    const content = { title: data.title ?? null, body: data.message ?? null, data };
    if (!isForeground() && (content.title || content.body))
      present(data.tag ?? randomUUID(), content, { type: 'push', remoteMessage });
    const app = await wake(false);
    await app.runNotificationTasks(remoteMessage);
    return app;
  }

  async function answerNotification(buttonTitle, userText) {
    const notification = [...system.shown.values()].at(-1);
    if (!notification) throw new Error('no notification is shown');
    const { identifier, content } = notification.request;
    const action = system.categories.get(content.categoryIdentifier)?.find((one) => one.buttonTitle === buttonTitle);
    if (buttonTitle && !action) throw new Error(`the notification has no button ${buttonTitle}`);
    if (!action) system.shown.delete(identifier); // an action leaves it in place
    const response = {
      actionIdentifier: action?.identifier ?? TAP,
      notification,
      ...(action?.textInput && { userText }),
    };
    const isOpened = action?.options?.opensAppToForeground !== false;
    const hasTask = Boolean(action) && !isForeground();
    if (engine.isStopped) {
      system.pendingResponse = response;
    } else {
      lastResponse = response;
      phone.emitExpo('ExpoNotificationsEmitter', 'onDidReceiveNotificationResponse', response);
      if (isOpened) await phone.setAppState('active');
    }
    const app = await wake(isOpened);
    if (hasTask) await app.runNotificationTasks(response);
    return app;
  }

  function announceToken() {
    phone.emitExpo('ExpoPushTokenManager', 'onDevicePushToken', { devicePushToken: system.token });
    return system.token;
  }

  const granted = options.allowsNotifications ?? true;
  const expoModules = {
    ...emitter('ExpoNotificationsHandlerModule'),
    ...emitter('ExpoNotificationsEmitter', {
      getLastNotificationResponse: () => lastResponse,
      clearLastNotificationResponse: () => void (lastResponse = null),
    }),
    ...emitter('ExpoTaskManager', {
      EVENT_NAME: TASK_EVENT,
      notifyTaskFinishedAsync: async (_, { eventId }) => void running.delete(eventId),
    }),
    ExpoBackgroundNotificationTasksModule: { registerTaskAsync: async (name) => void system.tasks.add(name) },
    NotificationsServerRegistrationModule: { getRegistrationInfoAsync: async () => null },
    ExpoNotificationPermissionsModule: {
      requestPermissionsAsync: async () => ({ granted, status: granted ? 'granted' : 'denied', canAskAgain: granted }),
    },
    ExpoPushTokenManager: {
      async getDevicePushTokenAsync() {
        if (!options.isOnline) throw new Error('Fetching the token failed: SERVICE_NOT_AVAILABLE');
        return announceToken(); // the module also emits a token that it returns
      },
      async unregisterForNotificationsAsync() {
        if (!options.isOnline) throw new Error('Unregistering for notifications failed: SERVICE_NOT_AVAILABLE');
        system.token = randomUUID();
      },
    },
    ExpoNotificationChannelManager: { setNotificationChannelAsync: async (id) => void system.channels.add(id) },
    ExpoNotificationCategoriesModule: {
      setNotificationCategoryAsync: async (id, actions) => void system.categories.set(id, structuredClone(actions)),
    },
    ExpoNotificationScheduler: {
      // In the foreground, only a handler of the app could show it.
      async scheduleNotificationAsync(identifier, { data, ...content }, trigger) {
        if (!system.channels.has(trigger?.channelId)) engine.report(`there is no channel ${trigger?.channelId}`);
        if (!isForeground()) present(identifier, { ...content, dataString: JSON.stringify(data) }, { ...trigger });
        return identifier;
      },
    },
    ExpoNotificationPresenter: {
      dismissNotificationAsync: async (identifier) => void system.shown.delete(identifier),
      dismissAllNotificationsAsync: async () => system.shown.clear(),
    },
  };

  const controls = {
    get pushToken() {
      return system.token;
    },
    /** The title, the body and the buttons of each notification on the screen. */
    get notifications() {
      return [...system.shown.values()].map(({ request: { content } }) => ({
        title: content.title,
        body: content.body,
        buttons: (system.categories.get(content.categoryIdentifier) ?? []).map(({ buttonTitle }) => buttonTitle),
      }));
    },
    /** Delivers an FCM data message. Resolves with the running phone, which is a new one after a kill. */
    receivePush,
    /** Taps the newest notification, or one of its buttons. Resolves like receivePush(). */
    answerNotification,
    renewPushToken() {
      system.token = randomUUID();
      announceToken();
    },
    runNotificationTasks: runTasks,
  };
  return { expoModules, controls };
}

import { registerRootComponent } from 'expo';
import { App } from './src/app.jsx';
import { openFromNotification } from './src/navigator.jsx';
import { handleNotifications } from './src/push';
import { session } from './src/session.js';

// This is outside React, because Android runs a background task without any screen.
handleNotifications(() => session.whenSettled(), openFromNotification);
registerRootComponent(App);

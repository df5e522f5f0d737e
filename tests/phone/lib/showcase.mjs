// Invented chats for screenshots, in English and in Arabic.
import { threads } from '../../../web/client/threads/index.js';

const CONTENT = {
  en: {
    people: { ann: 'Ann Lee', bob: 'Bob Okafor', carla: 'Carla Ruiz', dev: 'Dev Patel', emma: 'Emma Berg' },
    groups: { trip: 'Weekend hike', team: 'Design team', books: 'Book club' },
    books: 'Next up is the one with the lighthouse',
    dev: 'Thanks, that fixed it!',
    emma: 'Are we still on for lunch tomorrow?',
    team: 'The new icons are ready for review',
    bob: 'I’ll bring the spare tent',
    photo: 'The view from the ridge',
    question: 'When do we leave?',
    answer: 'The train is at **8:15**, platform 4.',
    replies: ['Is there a later one?', 'Only at noon'],
    mention: 'can you get the tickets?',
    done: 'Done, see you there!',
  },
  ar: {
    people: { ann: 'ليلى حسن', bob: 'عمر خالد', carla: 'سارة يوسف', dev: 'كريم عادل', emma: 'نور سمير' },
    groups: { trip: 'رحلة الجبل', team: 'فريق التصميم', books: 'نادي القراءة' },
    books: 'الكتاب التالي هو رواية المنارة',
    dev: 'Thanks, that fixed it!',
    emma: 'هل ما زلنا على موعد الغداء غدًا؟',
    team: 'الأيقونات الجديدة جاهزة للمراجعة',
    bob: 'سأحضر الخيمة الإضافية',
    photo: 'المنظر من القمة',
    question: 'متى ننطلق؟',
    answer: 'القطار في **8:15** من الرصيف 4.',
    replies: ['هل يوجد قطار بعده؟', 'عند الظهر فقط'],
    mention: 'هل يمكنك حجز التذاكر؟',
    done: 'تم، نلتقي هناك!',
  },
};

export const PHOTO_SIZE = { width: 900, height: 460 };
export const LANDSCAPE = `<svg viewBox="0 0 900 460" style="display: block">
  <linearGradient id="sky" x2="0" y2="1"><stop stop-color="#6fa8dc"/><stop offset=".8" stop-color="#ffe0b8"/></linearGradient>
  <path fill="url(#sky)" d="M0 0h900v460H0z"/>
  <circle fill="#fff6dd" cx="670" cy="170" r="48"/>
  <path fill="#8d9cc0" d="M0 290l130-110 90 70 140-140 170 170 90-50 130 60 150-90v260H0z"/>
  <path fill="#566f96" d="M0 350l190-80 150 80 160-60 200 90 200-70v150H0z"/>
  <path fill="#2c4a5e" d="M0 400q200-50 420 10t480-20v70H0z"/>
</svg>`;

/** Fills the server with the chats of one user. Returns that `user`, and the main `chat` with its title and last text. */
export async function playShowcase(server, language, photo) {
  const content = CONTENT[language];
  const clients = {};
  for (const [role, name] of Object.entries(content.people)) {
    clients[role] = await server.enter(language === 'en' ? role : `${role}.${language}`, { threads });
    await clients[role].setName(name);
  }
  const { ann, bob, carla, dev, emma } = clients;
  async function createGroup(owner, key) {
    const others = Object.values(clients).flatMap((client) => (client === owner ? [] : client.user));
    return (await owner.createGroup(content.groups[key], others)).chat;
  }

  const books = await createGroup(emma, 'books');
  await emma.send({ chat: books, body: content.books });
  await ann.muteChat(books, Date.now() + 86_400_000);
  const thanks = await dev.send({ to: ann.user, body: content.dev });
  await ann.read(thanks.chat, thanks.seq);
  await ann.send({ to: bob.user, body: content.bob });
  await dev.send({ chat: await createGroup(dev, 'team'), body: content.team });
  await emma.send({ to: ann.user, body: content.emma });

  const chat = await createGroup(bob, 'trip');
  const file = await carla.upload({ chat }, photo, { name: 'ridge.jpg', contentType: 'image/jpeg' });
  const view = await carla.send({ chat, body: content.photo, attachments: [{ ...file, ...PHOTO_SIZE }] });
  for (const client of [bob, dev]) await client.react(chat, view.seq, '❤️');
  const question = await ann.send({ chat, body: content.question });
  const { seq: thread } = await bob.send({ chat, body: content.answer, replyTo: question.seq });
  await dev.replyInThread({ chat, thread, body: content.replies[0] });
  await bob.replyInThread({ chat, thread, body: content.replies[1] });
  await bob.send({ chat, body: `@${content.people.ann} ${content.mention}`, mentions: [ann.user] });
  const { seq } = await ann.send({ chat, body: content.done });
  await ann.pinChat(chat);
  for (const client of Object.values(clients)) await client.read(chat, seq);

  await Promise.all(Object.values(clients).map((client) => client.close()));
  return { user: ann.user, chat, title: content.groups.trip, lastText: content.done };
}

/** Adds pins, an album, a video and a voice message to a showcase. Returns a word that a search finds. */
export async function addMedia(server, language, { chat }, { photo, clip, sound }) {
  const content = CONTENT[language];
  const bob = await server.enter(language === 'en' ? 'bob' : `bob.${language}`);
  const upload = (bytes, name, contentType) => bob.upload({ chat }, bytes, { name, contentType });
  const view = { ...(await upload(photo, 'ridge.jpg', 'image/jpeg')), ...PHOTO_SIZE };
  const video = await upload(clip, 'ridge.mp4', 'video/mp4');
  const plan = await bob.send({ chat, body: content.answer });
  await bob.pin(chat, plan.seq);
  const attachments = [video, { ...view, preview: true }, view, view, view, view];
  await bob.pin(chat, (await bob.send({ chat, body: content.photo, attachments })).seq);
  const voice = { seconds: 14, waveform: '1246897532135798642112468975321357864210' };
  await bob.send({ chat, attachments: [await upload(sound, 'voice.m4a', 'audio/mp4')], metadata: { voice } });
  await bob.close();
  return content.photo.split(' ')[0];
}

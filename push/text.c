/* Translations of the push notification texts. */
#include "push/text.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* The notification texts by language. {m} stands for the message count and {c} for the chat count. Languages with
 * several plural forms use the pattern "New messages: {m}", which is correct for every count. */
static const struct {
    const char *language;
    const char *texts[PUSH_TEXTS];
} languages[] = {
    { "en",
      { "New message", "{m} new messages", "{m} new messages in {c} chats", "You were mentioned",
        "Notifications work" } },
    { "de",
      { "Neue Nachricht", "{m} neue Nachrichten", "{m} neue Nachrichten in {c} Chats", "Du wurdest erwähnt",
        "Benachrichtigungen funktionieren" } },
    { "fr",
      { "Nouveau message", "{m} nouveaux messages", "{m} nouveaux messages dans {c} discussions",
        "Quelqu’un vous a mentionné", "Les notifications fonctionnent" } },
    { "es",
      { "Mensaje nuevo", "{m} mensajes nuevos", "{m} mensajes nuevos en {c} chats", "Te han mencionado",
        "Las notificaciones funcionan" } },
    { "it",
      { "Nuovo messaggio", "{m} nuovi messaggi", "{m} nuovi messaggi in {c} chat", "Qualcuno ti ha menzionato",
        "Le notifiche funzionano" } },
    { "pt",
      { "Nova mensagem", "{m} novas mensagens", "{m} novas mensagens em {c} conversas", "Alguém mencionou você",
        "As notificações funcionam" } },
    { "nl",
      { "Nieuw bericht", "{m} nieuwe berichten", "{m} nieuwe berichten in {c} chats", "Je bent genoemd",
        "Meldingen werken" } },
    { "pl",
      { "Nowa wiadomość", "Nowe wiadomości: {m}", "Nowe wiadomości: {m}, czaty: {c}", "Ktoś o Tobie wspomniał",
        "Powiadomienia działają" } },
    { "ru",
      { "Новое сообщение", "Новые сообщения: {m}", "Новые сообщения: {m}, чаты: {c}", "Вас упомянули",
        "Уведомления работают" } },
    { "uk",
      { "Нове повідомлення", "Нові повідомлення: {m}", "Нові повідомлення: {m}, чати: {c}", "Вас згадали",
        "Сповіщення працюють" } },
    { "tr",
      { "Yeni mesaj", "{m} yeni mesaj", "{c} sohbette {m} yeni mesaj", "Senden bahsedildi", "Bildirimler çalışıyor" } },
    { "ja",
      { "新着メッセージ", "新着メッセージ{m}件", "{c}件のチャットに新着メッセージ{m}件",
        "あなたへのメンションがあります", "通知は届いています" } },
    { "zh", { "新消息", "{m} 条新消息", "{c} 个聊天中有 {m} 条新消息", "有人提到了你", "通知功能正常" } },
};
#define LANGUAGES (sizeof languages / sizeof *languages)

static const char *find(const char *locale, push_text_kind kind)
{
    for (size_t i = 0; i < LANGUAGES; i++) {
        size_t n = strlen(languages[i].language);
        if (strncasecmp(locale, languages[i].language, n) == 0 && !isalpha((unsigned char)locale[n])) {
            return languages[i].texts[kind];
        }
    }
    return languages[0].texts[kind];
}

void push_text_print(const char *locale, push_text_kind kind, uint32_t messages, uint32_t chats, char *out, size_t size)
{
    size_t used = 0;
    for (const char *p = find(locale, kind); *p != '\0' && used + 1 < size; p++) {
        if (*p == '{') {
            int n = snprintf(out + used, size - used, "%u", p[1] == 'm' ? messages : chats);
            used += n > 0 ? (size_t)n : 0;
            p += 2;
        } else {
            out[used++] = *p;
        }
    }
    used = used < size ? used : size - 1;
    out[used] = '\0';
}

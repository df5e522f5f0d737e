/* Supplies the page token of the chat list for clients that send none. */
#include "edge/session/chat_page.h"

#include <stdlib.h>

#include "edge/session/core_state.h"
#include "mesh/base/alloc.h"

void edge_chat_page_remember(edge_session *s, const Client__ChatList *page)
{
    uint64_t before = page->next == 0 && page->n_chats > 0 ? page->chats[page->n_chats - 1]->inbox_seq : page->next;
    if (before != 0 && page->next_page_token[0] != '\0') {
        free(s->page_token);
        s->page_token = mesh_strdup(page->next_page_token);
        s->page_before = before;
    }
}

char *edge_chat_page_token(const edge_session *s, const Client__Chats *request)
{
    bool continues = request->page_token[0] == '\0' && s->page_token != NULL && request->before == s->page_before;
    return continues ? s->page_token : request->page_token;
}

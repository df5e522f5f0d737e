#include "command/load/text.h"

#include "mesh/base/rand.h"

#define CORPUS_BYTES (1024u * 1024)
#define PICK(rand, words) (words)[mesh_rand_below(rand, sizeof(words) / sizeof *(words))]

// clang-format off
static const char *const openers[] = {
    "Hi,", "Sorry,", "By the way,", "I think", "Good news:", "Just so you know,", "Apparently", "Maybe", "Honestly,",
    "Okay, so", "I heard that", "Looks like", "Quick update:", "Guess what,", "Luckily", "Of course",
    "No idea why, but", "Thanks! And", "Wait,", "If I remember right,",
};
static const char *const subjects[] = {
    "we", "I", "you", "they", "my sister", "the landlord", "our neighbour", "Priya", "Tomas", "Mei", "the new intern",
    "Dad", "the coach", "Amara", "everyone", "the support team", "Jonas", "your cousin", "the driver", "Lucia",
    "our teacher", "the kids", "Omar", "Grandma",
};
static const char *const verbs[] = {
    "forgot", "ordered", "found", "cancelled", "moved", "finished", "paid for", "asked about", "will bring",
    "should check", "picked up", "really liked", "can't find", "already sent", "is waiting for", "might need",
    "photographed", "fixed", "borrowed", "complained about", "booked", "wants to see", "signed", "shared",
};
static const char *const objects[] = {
    "the tickets", "a birthday cake", "the spare keys", "that blue jacket", "the quarterly report",
    "two large pizzas", "the hotel room", "your charger", "the slides", "a secondhand bike", "the invoice",
    "some fresh bread", "the dentist appointment", "our old tent", "the train to the coast", "a table for six",
    "the broken printer", "those holiday pictures", "the rental contract", "a bigger suitcase", "the shopping list",
    "the wifi password", "my glasses", "the first draft", "a parcel", "the football match",
};
static const char *const endings[] = {
    "this morning", "before lunch", "at the station", "last night", "on the way home", "for Saturday",
    "after the meeting", "in the kitchen", "around half past seven", "again", "at the last minute", "next week",
    "near the library", "without telling me", "during the break", "for the trip", "downstairs", "two days ago",
    "because of the rain", "as promised",
};
static const char *const stops[] = {
    ".", ".", ".", "!", "?", "...", " :)", ", haha.",
};
// clang-format on

void load_text_generate(mesh_buf *corpus)
{
    mesh_rand rand = { 1 };
    while (corpus->size < CORPUS_BYTES) {
        mesh_buf_printf(corpus, "%s ", PICK(&rand, openers));
        mesh_buf_printf(corpus, "%s ", PICK(&rand, subjects));
        mesh_buf_printf(corpus, "%s ", PICK(&rand, verbs));
        mesh_buf_printf(corpus, "%s ", PICK(&rand, objects));
        mesh_buf_puts(corpus, PICK(&rand, endings));
        mesh_buf_printf(corpus, "%s ", PICK(&rand, stops));
    }
}

mesh_slice load_text_body(const mesh_buf *corpus, uint64_t number, unsigned mean_bytes)
{
    mesh_rand rand = { number };
    size_t size = mean_bytes - mean_bytes / 2 + (size_t)mesh_rand_below(&rand, mean_bytes / 2 * 2 + 1);
    size_t at = (size_t)mesh_rand_below(&rand, CORPUS_BYTES - size);
    while (at > 0 && corpus->data[at - 1] != ' ') {
        at--;
    }
    return (mesh_slice){ corpus->data + at, size };
}

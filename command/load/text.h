/* Message bodies. They consist of English words, so that they do not compress like one repeated letter. A body is a
 * function of the message's number, which lets a recipient check it without a stored copy. */
#ifndef CMD_LOAD_TEXT_H
#define CMD_LOAD_TEXT_H

#include "mesh/base/buf.h"

#define LOAD_TEXT_MEAN_MAX 60000

void load_text_generate(mesh_buf *corpus); /* appends 1 MiB of sentences; always the same ones */
/* Returns a part of the corpus that is between 0.5 and 1.5 times mean_bytes long, and never empty. */
mesh_slice load_text_body(const mesh_buf *corpus, uint64_t number, unsigned mean_bytes);

#endif

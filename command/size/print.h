/* The output of `parley size`. Both functions append to `out`. */
#ifndef SIZE_PRINT_H
#define SIZE_PRINT_H

#include "command/size/model.h"

void size_print_text(const size_input *in, const size_costs *costs, const size_plan *p, mesh_buf *out);
void size_print_json(const size_input *in, const size_costs *costs, const size_plan *p, mesh_buf *out);

#endif

/* The command line of `parley size`. */
#ifndef SIZE_OPTIONS_H
#define SIZE_OPTIONS_H

#include "command/size/model.h"

typedef struct size_options {
    size_input input;
    const char *costs; /* path of a costs file, or NULL; borrowed from argv */
    bool json, print_costs;
} size_options;

/* Returns false if the command must exit with *exit_code, after --help or an error. */
bool size_options_parse(size_options *o, int argc, char **argv, int *exit_code);

#endif

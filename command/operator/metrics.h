/* Reads samples and labels from Prometheus text, for the operator commands. */
#ifndef CMD_METRICS_H
#define CMD_METRICS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

typedef struct cmd_sample {
    const char *labels; /* the text between the braces; borrowed */
    size_t size;
    uint64_t value;
} cmd_sample;

/* Finds the next sample of a metric and advances *text_p past it. Returns false if there is none. *text_p may be
 * NULL. */
bool cmd_metrics_next(const char **text_p, const char *name, cmd_sample *out);
/* Copies the value of a label to out, or "" if the label is absent. Returns out. */
const char *cmd_metrics_label(const cmd_sample *sample, const char *label, char *out, size_t size);
/* Returns the sum of a metric's samples. If label is not NULL, counts only the samples that contain it literally, for
 * example `way="in"`. */
uint64_t cmd_metrics_sum(const char *text, const char *name, const char *label);

double cmd_metrics_real_value(const cmd_sample *sample); /* including its fraction */
/* Returns the first sample of a metric that may have a fraction, or 0 if there is none. */
double cmd_metrics_real(const char *text, const char *name);

#endif

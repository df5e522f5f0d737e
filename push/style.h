/* How each tenant's notifications look and sound: the contents of push.styles_file (docs/guides/push-content.md). */
#ifndef PUSH_STYLE_H
#define PUSH_STYLE_H

#include "mesh/base/buf.h"
#include "mesh/conf/conf.h"

#define PUSH_STYLE_FILE_MAX (1024 * 1024)
#define PUSH_STYLE_NAME_MAX 64      /* bytes of a sound, category or channel */
#define PUSH_STYLE_TEMPLATE_MAX 600 /* bytes of a template */
#define PUSH_STYLE_WHY 256

typedef struct push_styles push_styles;

typedef struct push_style {   /* All zero is the default style. The strings are borrowed from push_styles. */
    const char *title, *body; /* templates for previews (push/template.h) */
    const char *sound;        /* empty for no sound */
    const char *category, *android_channel;
    bool immutable; /* omits Apple's mutable-content flag */
} push_style;

/* Returns NULL if the text is invalid, and then describes the error in `why`. */
push_styles *push_style_parse(mesh_slice text, char why[PUSH_STYLE_WHY]);
/* The same for push.styles_file. If that is not set, returns NULL and leaves `why` empty. */
push_styles *push_style_load(const mesh_conf *conf, char why[PUSH_STYLE_WHY]);
void push_style_destroy(push_styles **styles_p);

/* Returns the style for a user (tenant/id) and a locale such as "pt-BR". `group` selects the templates for named groups
 * and channels. `styles` may be NULL. */
push_style push_style_find(const push_styles *styles, const char *user, const char *locale, bool group);

#endif

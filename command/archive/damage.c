/* Keeps a list of findings, and the object `damage`. */
#include "command/archive/damage.h"

#include "command/archive/catalog.h"

void cmd_damage_fini(cmd_damage *damage)
{
    mesh_buf_fini(&damage->texts);
    damage->n = 0;
}

const char *cmd_damage_next(const cmd_damage *damage, const char *previous)
{
    const char *first = (const char *)damage->texts.data;
    const size_t at = previous != NULL ? (size_t)(previous - first) + strlen(previous) + 1 : 0;
    return at < damage->texts.size ? first + at : NULL;
}

void cmd_damage_add(void *arg, const char *what)
{
    cmd_damage *damage = arg;
    for (const char *text = NULL; (text = cmd_damage_next(damage, text)) != NULL;) {
        if (strcmp(text, what) == 0) {
            return;
        }
    }
    if (damage->n++ < CMD_DAMAGE_LISTED) {
        mesh_buf_put(&damage->texts, what, strlen(what) + 1);
    }
}

/* Returns true if the recorded findings include all of these. */
static bool includes(mesh_slice recorded, const cmd_damage *damage)
{
    for (const char *text = NULL; (text = cmd_damage_next(damage, text)) != NULL;) {
        if (memmem(recorded.data, recorded.size, text, strlen(text) + 1) == NULL) {
            return false;
        }
    }
    return true;
}

mesh_err cmd_damage_record(const cmd_damage *damage, cmd_storage *storage, uint64_t now_ms)
{
    mesh_slice recorded;
    const mesh_err err = cmd_storage_get_message(storage, CMD_CATALOG_DAMAGE, NULL, NULL, NULL, &recorded);
    if (err == MESH_IO) {
        return err;
    }
    if (damage->n == 0) {
        return err == MESH_NOT_FOUND ? MESH_OK : cmd_storage_delete(storage, CMD_CATALOG_DAMAGE);
    }
    if (err == MESH_OK && includes(recorded, damage)) {
        return MESH_OK;
    }
    Store__ArchiveDamage header = STORE__ARCHIVE_DAMAGE__INIT;
    header.found_ms = now_ms;
    return cmd_storage_put_message(storage, CMD_CATALOG_DAMAGE, &header, mesh_buf_slice(&damage->texts));
}

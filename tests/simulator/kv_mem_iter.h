/* Iterators of the in-memory database. Included only by kv_mem.c. */
#ifndef TESTS_KV_MEM_ITER_H
#define TESTS_KV_MEM_ITER_H

struct store_kv_iter {
    store_kv *kv;
    const store_omap_node *node; /* the current row, or NULL outside the prefix */
    uint64_t deletes;            /* the disk's delete count when `node` was found */
    bool bad;                    /* the iterator reached the corrupt row */
    bool has_waited;             /* for the disk */
    mesh_buf prefix, key;        /* `key` is the key of `node`, used to reposition after deletes */
};

store_kv_iter *store_kv_iter_new(store_kv *kv, mesh_slice prefix)
{
    if (kv->disk != NULL) {
        kv->disk->reads++;
    }
    store_kv_iter *it = mesh_alloc(sizeof *it);
    it->kv = kv;
    kv->iterators++;
    mesh_buf_put(&it->prefix, prefix.data, prefix.size);
    return it;
}

void store_kv_iter_destroy(store_kv_iter **it_p)
{
    store_kv_iter *it = *it_p;
    if (it != NULL) {
        it->kv->iterators--;
        mesh_buf_fini(&it->prefix);
        mesh_buf_fini(&it->key);
        free(it);
        *it_p = NULL;
    }
}

static bool has_prefix(const store_kv_iter *it, mesh_slice key)
{
    return key.size >= it->prefix.size &&
           (it->prefix.size == 0 || memcmp(key.data, it->prefix.data, it->prefix.size) == 0);
}

static store_omap *rows_of(const store_kv_iter *it)
{
    return it->kv->disk != NULL ? it->kv->disk->rows : NULL;
}

static void move_to(store_kv_iter *it, const store_omap_node *node)
{
    it->node = node != NULL && has_prefix(it, node->key) ? node : NULL;
    if (it->node != NULL && is_flipped(it->kv->disk, node->key)) {
        it->kv->error = MESH_CORRUPT;
        it->bad = true;
        it->node = NULL;
    }
    if (it->node != NULL) {
        it->has_waited = load_on_loop(it->kv->disk, node, it->has_waited);
        it->deletes = it->kv->disk->deletes;
        mesh_buf_clear(&it->key);
        mesh_buf_put(&it->key, node->key.data, node->key.size);
    }
}

void store_kv_iter_seek(store_kv_iter *it, mesh_slice key)
{
    mesh_slice prefix = mesh_buf_slice(&it->prefix);
    const store_omap *rows = rows_of(it);
    move_to(it, rows == NULL ? NULL : store_omap_lower_bound(rows, store_omap_compare(key, prefix) < 0 ? prefix : key));
}

void store_kv_iter_first(store_kv_iter *it)
{
    store_kv_iter_seek(it, mesh_buf_slice(&it->prefix));
}

void store_kv_iter_last(store_kv_iter *it)
{
    const store_omap *rows = rows_of(it);
    mesh_buf past = { 0 };
    size_t n = it->prefix.size;
    while (n > 0 && it->prefix.data[n - 1] == 0xff) {
        n--;
    }
    const store_omap_node *node = NULL;
    if (rows != NULL && n == 0) {
        node = store_omap_last(rows);
    } else if (rows != NULL) {
        mesh_buf_put(&past, it->prefix.data, n - 1);
        *mesh_buf_grow(&past, 1) = (uint8_t)(it->prefix.data[n - 1] + 1);
        node = store_omap_last_le(rows, mesh_buf_slice(&past));
        if (node != NULL && store_omap_compare(node->key, mesh_buf_slice(&past)) == 0) {
            node = store_omap_prev(node);
        }
    }
    mesh_buf_fini(&past);
    move_to(it, node);
}

void store_kv_iter_seek_back(store_kv_iter *it, mesh_slice key)
{
    const store_omap *rows = rows_of(it);
    if (!has_prefix(it, key) && store_omap_compare(key, mesh_buf_slice(&it->prefix)) > 0) {
        store_kv_iter_last(it);
        return;
    }
    move_to(it, rows == NULL ? NULL : store_omap_last_le(rows, key));
}

/* Returns the current node, or NULL if its row was deleted. The caller then repositions by key. */
static const store_omap_node *current_node(const store_kv_iter *it)
{
    assert(it->node != NULL);
    if (rows_of(it) == NULL) {
        return NULL;
    }
    return it->deletes == it->kv->disk->deletes ? it->node : store_omap_get(rows_of(it), mesh_buf_slice(&it->key));
}

void store_kv_iter_next(store_kv_iter *it)
{
    const store_omap_node *node = current_node(it);
    if (node != NULL) {
        move_to(it, store_omap_next(node));
    } else {
        store_kv_iter_seek(it, mesh_buf_slice(&it->key));
    }
}

void store_kv_iter_prev(store_kv_iter *it)
{
    const store_omap_node *node = current_node(it);
    if (node != NULL) {
        move_to(it, store_omap_prev(node));
    } else {
        store_kv_iter_seek_back(it, mesh_buf_slice(&it->key));
    }
}

bool store_kv_iter_valid(const store_kv_iter *it)
{
    return it->node != NULL;
}

mesh_slice store_kv_iter_key(const store_kv_iter *it)
{
    assert(it->node != NULL);
    return mesh_buf_slice(&it->key);
}

mesh_slice store_kv_iter_value(const store_kv_iter *it)
{
    const store_omap_node *node = current_node(it);
    return node != NULL ? node->value : (mesh_slice){ NULL, 0 };
}

mesh_err store_kv_iter_status(const store_kv_iter *it)
{
    return it->bad ? MESH_CORRUPT : MESH_OK;
}

#endif

/* A short, independent model of the group permissions in store/apply/model/permissions.h. It checks that the author of
 * each chat entry had permission for that action at the time. It also checks that member lists and chat lists show the
 * resulting roles. */
#include "tests/simulator/check.h"

#include <inttypes.h>
#include <string.h>

#define OWNER CLIENT__ROLE__ROLE_OWNER
#define ADMIN CLIENT__ROLE__ROLE_ADMIN
#define MEMBER CLIENT__ROLE__ROLE_MEMBER
#define NONE CLIENT__ROLE__ROLE_NONE

typedef struct model {
    check *k;
    check_chat *chat;
    Client__Role *role;
    uint64_t since[SIM_CHECK_USERS + 1]; /* seq of the entry that added each user */
    Client__ChatRules rules;
    size_t heir;       /* the new owner after the owner left */
    uint64_t left_seq; /* seq of the entry in which the owner left */
} model;

static bool may(Client__Role role, Client__Role least)
{
    return role != NONE && role <= least;
}

static bool manages(Client__Role role)
{
    return may(role, ADMIN);
}

/* Passes ownership to the admin who joined first or, if there is no admin, to the member who joined first. The lowest
 * user ID wins a tie. */
static void transfer_ownership(model *g)
{
    const check *k = g->k;
    size_t heir = k->n_users;
    for (size_t u = 0; u < k->n_users; u++) {
        if (g->role[u] == NONE) {
            continue;
        }
        bool better = heir == k->n_users || g->role[u] < g->role[heir];
        bool even = !better && g->role[u] == g->role[heir];
        bool first = even && (g->since[u] < g->since[heir] ||
                              (g->since[u] == g->since[heir] && strcmp(k->users[u], k->users[heir]) < 0));
        heir = better || first ? u : heir;
    }
    if (heir < k->n_users) {
        g->role[heir] = OWNER;
    }
    g->heir = heir;
}

static void add_members(model *g, const Client__Message *m)
{
    for (size_t i = 0; i < m->n_users; i++) {
        size_t u = sim_check_user(g->k, m->users[i]);
        g->role[u] = MEMBER;
        g->since[u] = m->seq;
    }
}

static bool remove_all(model *g, const Client__Message *m, Client__Role by)
{
    bool fine = manages(by);
    for (size_t i = 0; i < m->n_users; i++) {
        size_t u = sim_check_user(g->k, m->users[i]);
        fine = fine && g->role[u] != OWNER && (g->role[u] != ADMIN || by == OWNER);
        g->role[u] = NONE;
    }
    return fine;
}

static bool change_role(model *g, const Client__Message *m, size_t by)
{
    size_t u = m->n_users == 1 ? sim_check_user(g->k, m->users[0]) : g->k->n_users;
    if (g->left_seq > 0 && m->seq == g->left_seq + 1) { /* the ownership transfer that follows the owner's leave */
        return u == g->heir && m->role == OWNER;
    }
    bool fine = u < g->k->n_users && g->role[u] != NONE && m->role != NONE &&
                (u == by ? g->role[u] == ADMIN && m->role == MEMBER : g->role[by] == OWNER);
    if (fine) {
        g->role[by] = m->role == OWNER ? ADMIN : g->role[by];
        g->role[u] = m->role;
    }
    return fine;
}

/* Applies new group rules, and returns true if a member with the role `by` may make this change. Only the owner may
 * restrict an action to the owner, or lift such a restriction. */
static bool change_rules(model *g, const Client__ChatRules *next, Client__Role by)
{
    const Client__Role was[] = { g->rules.add, g->rules.rename, g->rules.pin, g->rules.post };
    const Client__Role is[] = { next->add, next->rename, next->pin, next->post };
    bool fine = manages(by);
    for (size_t i = 0; i < 4; i++) {
        fine = fine && is[i] != NONE && (was[i] == is[i] || by == OWNER || (was[i] != OWNER && is[i] != OWNER));
    }
    g->rules = *next;
    return fine;
}

static bool is_author(const model *g, const Client__Message *m)
{
    const Client__Message *of = m->ref_seq > 0 && m->ref_seq < m->seq ? g->chat->entries[m->ref_seq - 1] : NULL;
    return of && strcmp(of->sender, m->sender) == 0;
}

static bool apply_entry(model *g, const Client__Message *m)
{
    size_t by = sim_check_user(g->k, m->sender);
    Client__Role role = by < g->k->n_users ? g->role[by] : NONE;
    switch (m->kind) {
    case CLIENT__ENTRY_KIND__ENTRY_KIND_UNKNOWN: /* a private entry: a member deleted a message for themselves */
        return true;
    case CLIENT__ENTRY_KIND__ENTRY_KIND_CREATED:
        add_members(g, m);
        g->role[by] = OWNER;
        return m->seq == 1;
    case CLIENT__ENTRY_KIND__ENTRY_KIND_ADDED:
        add_members(g, m);
        return may(role, g->rules.add);
    case CLIENT__ENTRY_KIND__ENTRY_KIND_REMOVED:
        return remove_all(g, m, role);
    case CLIENT__ENTRY_KIND__ENTRY_KIND_LEFT:
        g->role[by] = NONE;
        if (role == OWNER) {
            transfer_ownership(g);
            g->left_seq = m->seq;
        }
        return role != NONE;
    case CLIENT__ENTRY_KIND__ENTRY_KIND_RENAMED:
        return may(role, g->rules.rename);
    case CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT:
        return may(role, g->rules.post) && (!m->mention_all || m->edited_ms != 0 || manages(role));
    case CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED:
        return may(role, g->rules.post) && is_author(g, m);
    case CLIENT__ENTRY_KIND__ENTRY_KIND_DELETED:
        return m->n_users > 0 || manages(role) || (role != NONE && is_author(g, m));
    case CLIENT__ENTRY_KIND__ENTRY_KIND_PINNED:
        return may(role, g->rules.pin);
    case CLIENT__ENTRY_KIND__ENTRY_KIND_ROLE:
        return change_role(g, m, by);
    case CLIENT__ENTRY_KIND__ENTRY_KIND_RULES:
        return m->rules && change_rules(g, m->rules, role);
    default:
        return role != NONE;
    }
}

void sim_check_roles(check *k, check_chat *chat)
{
    model g = { .k = k, .chat = chat, .role = chat->role };
    client__chat_rules__init(&g.rules);
    g.rules.add = g.rules.rename = g.rules.pin = ADMIN;
    g.rules.post = MEMBER;
    for (size_t i = 0; i < chat->n && !chat->direct; i++) {
        const Client__Message *m = chat->entries[i];
        if (m && !apply_entry(&g, m)) {
            sim_violation(k->s, "%s was not permitted to create %s %" PRIu64 ", an entry of kind %d", m->sender,
                          chat->id, m->seq, (int)m->kind);
        }
    }
}

void sim_check_role(check *k, const check_chat *chat, size_t u, Client__Role role)
{
    Client__Role want = chat->direct ? MEMBER : u < k->n_users ? chat->role[u] : NONE;
    if (role != want) {
        sim_violation(k->s, "%s has role %d in %s, not %d", u < k->n_users ? k->users[u] : "a stranger", (int)role,
                      chat->id, (int)want);
    }
}

/* The workload and the hardware for which `parley size` plans. */
#ifndef SIZE_INPUT_H
#define SIZE_INPUT_H

#include <stdbool.h>

/* Counts are doubles because all arithmetic on them is approximate. */
typedef struct size_input {
    double users, messages;          /* daily users; messages that each sends per day */
    double visits;                   /* logins of a user per day */
    double new_devices;              /* percentage of the visits that load the chat list and a page of history */
    double peak;                     /* the peak rate as a multiple of the mean rate */
    double online;                   /* connections at the peak per 100 users */
    double recipients, body;         /* mean number of recipients of a message; mean body size in bytes */
    double chat_messages, chat_days; /* mean length of a chat; time from its first message to its last */
    double untimed_ids;              /* percentage of messages whose client_msg_id does not contain its time */
    double days;                     /* length of the history */
    double cold_days;                /* age at which messages move to cold storage; 0 for never */
    double archive_days;             /* window of the continuous archive; 0 for none */
    double search_bytes;             /* of search index per message; negative for the measured size */
    double rate, stored;             /* if not 0, these replace the peak rate and the number of stored messages */
    double replicas;
    double edges, routers, shards; /* if not 0, these replace the calculated counts */
    /* the percentage of CPU capacity and of each connection limit that may be in use at the peak */
    double utilization;
    double edge_sockets, router_sockets, shard_gb;
    double machine_cores, machine_memory_gb, machine_disk_gb;
    double machine_iops; /* 0 for no limit */
    bool tls;            /* the edges terminate TLS; needs costs with has_tls */
    bool regions;        /* the cluster spans SIZE_REGIONS home regions; `routers` then counts those of one region */
} size_input;

#endif

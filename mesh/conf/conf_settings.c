/* The table of all settings with their defaults, ranges and descriptions.
 *
 * `parley config defaults` and the settings reference print the descriptions, so each must make sense on its own. */
#include "mesh/conf/conf_priv.h"

/* Short names for the roles and flags columns. */
enum { EDGE = 1 << MESH_EDGE, ROUTER = 1 << MESH_ROUTER, STORE = 1 << MESH_STORE, PUSH = 1 << MESH_PUSH };
enum { ALL = EDGE | ROUTER | STORE | PUSH };
enum {
    LOCAL = MESH_FACT_LOCAL,
    RELOADED = MESH_FACT_RELOADED,
    OPTIONAL = MESH_FACT_OPTIONAL,
    HIDDEN = MESH_FACT_HIDDEN
};

#define INT(name, roles, flags, fallback, min, max, comment)                                                           \
    {                                                                                                                  \
        name, roles, flags, MESH_SETTING_INT, fallback, min, max, comment                                              \
    }
#define TEXT(name, roles, flags, fallback, comment)                                                                    \
    {                                                                                                                  \
        name, roles, flags, MESH_SETTING_TEXT, fallback, 0, 0, comment                                                 \
    }
#define WORDS(name, roles, flags, fallback, comment)                                                                   \
    {                                                                                                                  \
        name, roles, flags, MESH_SETTING_WORDS, fallback, 0, 0, comment                                                \
    }
#define PATH(name, roles, flags, fallback, comment)                                                                    \
    {                                                                                                                  \
        name, roles, flags, MESH_SETTING_PATH, fallback, 0, 0, comment                                                 \
    }

const mesh_setting mesh_conf_settings[] = {
    { "cluster.name", ALL, 0, MESH_SETTING_NAME, "parley", 0, 0,
      "Name of the cluster. Nodes reject connections from nodes with a different cluster name." },
    { "cluster.hash_key", ALL, HIDDEN, MESH_SETTING_HEX, "00000000000000000000000000000000", 0, 0,
      "Key (32 hex digits) of the hash that assigns users and chats to slots. Never change it, and include it in every "
      "backup." },
    { "cluster.tenants", ALL, 0, MESH_SETTING_TENANTS, "default", 0, 0,
      "Space-separated list of the tenants that the cluster serves. A family such as `org-*` stands for every tenant "
      "with that prefix." },
    TEXT("cluster.edge_pool", ROUTER, 0, "",
         "Edges whose names start with this text form a pool, whose members may be absent. Empty means no pool."),
    WORDS("cluster.home_regions", ALL, 0, "",
          "Space-separated regions, in order of preference, that hold the leaders and the ring. Empty turns this off."),
    { "cluster.presence", ALL, 0, MESH_SETTING_SWITCH, "on", 0, 0,
      "Whether presence (online status) is available: on or off." },
    { "cluster.users", ALL, 0, MESH_SETTING_USERS, "any", 0, 0,
      "Which users can be messaged. any: every valid user ID. known: only users who are registered on this server. "
      "cluster.accounts = on implies known." },
    { "cluster.list_subscribers", STORE, 0, MESH_SETTING_SWITCH, "off", 0, 0,
      "Whether a channel's subscribers may list each other, unless the channel's own rule decides." },
    { "cluster.recreate_chats", STORE, 0, MESH_SETTING_SWITCH, "on", 0, 0,
      "Whether the same chat ID, or the same two users, can start again after chat.delete." },
    { "cluster.accounts", ALL, 0, MESH_SETTING_ACCOUNTS, "off", 0, 0,
      "Built-in password accounts. off: disabled. on: users can sign up and log in. known: users can log in, but only "
      "your backend creates accounts." },
    INT("cluster.trial", ALL, 0, "0", 0, 1,
        "1 marks a trial copy, as `parley restore --trial` does. It only reads cold storage and uploaded files, and "
        "calls no webhooks or push services."),
    TEXT("cluster.listen_host", ALL, LOCAL, "",
         "Address on which a node listens for other nodes, such as 0.0.0.0 or ::. Empty uses the host of its "
         "endpoint."),
    INT("cluster.turn_us", ALL, LOCAL, "0", 0, 5000,
        "Shortest average interval between the wakeups of a node, in microseconds. 750 saves CPU in a large cluster, "
        "but slows a client that waits for each response. No effect with 0, or with a single store."),
    TEXT("edge.host", EDGE, LOCAL, "127.0.0.1",
         "Address on which edges listen for clients. `::` stands for all IPv4 and IPv6 addresses."),
    INT("edge.port", EDGE, LOCAL, "8080", 0, 65535,
        "TCP port on which edges serve WebSocket, HTTP, the web app, health checks and metrics. 0 picks a free port."),
    TEXT("edge.public_url", EDGE, LOCAL, "",
         "URL at which users reach the web app, for the login links that `parley serve` prints. Set it behind a proxy "
         "or a mapped port. Empty uses edge.host and edge.port."),
    TEXT("edge.login_url", EDGE, 0, "",
         "URL of your single sign-on service. The web app links to it, and opens it when a token expires."),
    INT("edge.reuse_port", EDGE, LOCAL, "1", 0, 1,
        "1 lets several edges on one host share edge.port (SO_REUSEPORT); 0 disables sharing."),
    PATH("edge.tls_cert", EDGE, LOCAL, "",
         "PEM file with the TLS certificate chain that edges present to clients. Empty disables TLS."),
    PATH("edge.tls_key", EDGE, LOCAL, "",
         "PEM file with the private key for edge.tls_cert. If empty, the key is read from the certificate file."),
    { "edge.trusted_proxies", EDGE, LOCAL, MESH_SETTING_RANGES, "", 0, 0,
      "Space-separated IP addresses or CIDR ranges (10.1.0.0/16) of reverse proxies that are trusted to report the "
      "client's address. Empty trusts no proxy." },
    { "edge.proxy_protocol", EDGE, LOCAL, MESH_SETTING_SWITCH, "off", 0, 0,
      "If on, every connection from an address in edge.trusted_proxies must begin with a PROXY protocol header." },
    INT("edge.rate", EDGE, RELOADED, "100", 1, 1000000,
        "Sustained rate limit per user, in messages per second. Long messages, large groups and large pages count as "
        "several messages."),
    INT("edge.burst", EDGE, RELOADED, "500", 1, 1000000,
        "Burst size of the per-user rate limit (edge.rate), in messages."),
    INT("edge.lookups", EDGE, RELOADED, "5000", 200, 1000000,
        "Daily quota of directory lookups (`cards`) per user, in user IDs per 24 hours."),
    INT("edge.user_search", EDGE, RELOADED, "0", 0, 1,
        "Set to 1 to let users find each other by name (`user.search`). This exposes the tenant's user list."),
    INT("edge.new_chats", EDGE, RELOADED, "5000", 0, 1000000,
        "Daily quota of new chats per user, in chats per 24 hours. 0 means unlimited."),
    INT("edge.invitations", EDGE, RELOADED, "100000", 0, 1000000,
        "Daily quota of group invitations per user, in members added per 24 hours. 0 means unlimited."),
    INT("edge.grow_groups", EDGE, 0, "0", 0, 1,
        "1 creates groups with the rule grow on, so that they become channels at 1,000 members. Existing groups keep "
        "their rule."),
    { "edge.create_chats", EDGE, RELOADED, MESH_SETTING_CREATORS, "anyone", 0, 0,
      "Who may create chats, including direct chats: anyone, or only your backend." },
    { "edge.encrypt_chats", EDGE, RELOADED, MESH_SETTING_ENCRYPTS, "backend", 0, 0,
      "Who may turn on end-to-end encryption, which bypasses moderation: anyone, or only your backend. "
      "`unmoderated` means anyone, except in tenants with a moderation or `versions` webhook." },
    { "edge.stream_messages", EDGE, RELOADED, MESH_SETTING_CREATORS, "backend", 0, 0,
      "Who may send streamed messages: anyone, or only your backend." },
    { "edge.list_chats", EDGE, RELOADED, MESH_SETTING_CREATORS, "anyone", 0, 0,
      "Who may list an open chat in the room directory: anyone who owns it, or only your backend." },
    INT("edge.stream_overlap", EDGE, 0, "0", 0, 100000,
        "The moderation webhook gets each piece of a stream with this many preceding characters, and the whole text "
        "at stream.finish. 0 sends the whole text with each piece."),
    { "edge.compress_http", EDGE, RELOADED, MESH_SETTING_SWITCH, "off", 0, 0,
      "Whether Accept-Encoding alone enables gzip for large API responses: on or off. Most HTTP libraries send that "
      "header by themselves." },
    { "edge.change_name", EDGE, RELOADED, MESH_SETTING_SWITCH, "on", 0, 0,
      "Whether users may change their own display name: on or off. Your backend can always change it." },
    { "edge.reactions", EDGE, RELOADED, MESH_SETTING_REACTIONS, "emoji", 0, 0,
      "What users may react with. any: any short text. emoji: exactly one emoji." },
    { "edge.custom_events", EDGE, RELOADED, MESH_SETTING_SWITCH, "on", 0, 0,
      "Whether users may send custom events: on or off. Your backend can always send them." },
    { "edge.disappearing_messages", EDGE, RELOADED, MESH_SETTING_SWITCH, "on", 0, 0,
      "Whether users may set a timer or shorten a chat's keep_days: on or off. Your backend always can." },
    INT("edge.receipts", EDGE, 0, "1", 0, 1,
        "1 enables delivery and read receipts; 0 disables them. A user's own devices always share read positions."),
    { "edge.origins", EDGE, 0, MESH_SETTING_ORIGINS, "", 0, 0,
      "Space-separated web origins (https://app.example) that may connect in addition to the edge's own host. * allows "
      "all origins; empty allows no others." },
    PATH("edge.web_dir", 0, 0, "", "Directory with the files of the web app. If empty, the web app is not served."),
    PATH("edge.token_key_file", EDGE, 0, "",
         "File with the HS256 key that signs and verifies tokens (JWTs), at least 32 bytes long. May be empty if a JWK "
         "Set is configured and cluster.accounts is off."),
    PATH("edge.token_previous_key_file", EDGE, OPTIONAL, "token.previous.key",
         "File with the previous HS256 key during a key rotation. It is used only to verify tokens, and the file may "
         "be missing. Empty means no previous key."),
    PATH("edge.api_key_file", EDGE, OPTIONAL, "api.keys",
         "File with the hashes of your backend's API keys, written by `parley key`. The file may be missing."),
    PATH("edge.token_jwks_file", EDGE, 0, "",
         "File with a JWK Set of additional keys for verifying tokens (HS256, RS256, ES256, EdDSA). Empty means no "
         "file."),
    TEXT("edge.token_jwks_url", EDGE, HIDDEN, "",
         "HTTPS URL of a JWK Set (JWKS) for verifying tokens, fetched every 5 minutes and when a token matches no key. "
         "Empty disables fetching."),
    { "edge.token_jwks_allow", EDGE, 0, MESH_SETTING_RANGES, "", 0, 0,
      "Space-separated non-public IP addresses or CIDR ranges (10.1.0.0/16) that edge.token_jwks_url may resolve to. "
      "Empty allows only public addresses." },
    PATH("edge.token_jwks_ca_file", EDGE, LOCAL, "",
         "PEM file with the CA certificates to trust when fetching edge.token_jwks_url. Empty uses the system's "
         "certificates."),
    WORDS("edge.token_jwks_file_tenants", EDGE, 0, "",
          "Space-separated tenants and families for which the keys in edge.token_jwks_file may sign tokens. * means "
          "all tenants. Required unless cluster.tenants names exactly one tenant."),
    WORDS("edge.token_jwks_url_tenants", EDGE, 0, "",
          "Space-separated tenants and families for which the keys from edge.token_jwks_url may sign tokens. * means "
          "all tenants. Required unless cluster.tenants names exactly one tenant."),
    WORDS("edge.token_issuer", EDGE, 0, "",
          "Space-separated issuers (iss claim) accepted in tokens that are signed with a JWK Set key. Empty or * "
          "disables "
          "the issuer check."),
    TEXT("edge.token_user_claim", EDGE, 0, "sub",
         "Claim that holds the user ID in tokens that are signed with a JWK Set key."),
    TEXT("edge.token_name_claim", EDGE, 0, "name",
         "Claim that holds the user's display name in tokens that are signed with a JWK Set key. May be a dotted "
         "path."),
    TEXT("edge.token_rights_claim", EDGE, 0, "rights",
         "Claim that holds the user's permissions in tokens that are signed with a JWK Set key. May be a dotted "
         "path, such as realm_access.roles. The supported values are read_only and parley-guest."),
    WORDS("edge.token_audience", EDGE, 0, "parley",
          "Space-separated audiences accepted in tokens; * disables the check. An identity provider's "
          "tokens must contain one of them."),
    WORDS("edge.token_audience_claims", EDGE, 0, "aud client_id azp",
          "Space-separated claims that may hold the audience in an identity provider's token. The first one present in "
          "the token is checked."),
    INT("edge.token_skew_s", EDGE, 0, "60", 0, 60,
        "Clock skew tolerated between the edge and the token issuer, in seconds."),
    INT("edge.max_sockets", EDGE, LOCAL, "100000", 1, 10000000, "Maximum number of client connections per edge."),
    INT("edge.max_sockets_per_address", EDGE, LOCAL, "20000", 1, 10000000,
        "Maximum number of connections from one IP address to one edge."),
    INT("edge.address_hellos", EDGE, RELOADED, "200", 0, 1000000,
        "Sustained rate limit for token logins per IP address, in logins per second. Bursts of 100 times this value "
        "are allowed. 0 means unlimited."),
    INT("edge.address_refused", EDGE, RELOADED, "50", 0, 1000000,
        "Sustained rate limit for rejected tokens and API keys per IP address, per second, with bursts of 100 times "
        "this value. Above it, only tokens that were valid before are checked. 0 means unlimited."),
    INT("edge.address_passwords", EDGE, RELOADED, "2", 0, 1000000,
        "Sustained rate limit for password attempts (cluster.accounts) per IP address, per second, with bursts of 100 "
        "times this value. A sign-up counts as 5 attempts. 0 means unlimited."),
    INT("edge.tenant_share", EDGE, RELOADED, "80", 1, 100,
        "Maximum share of an edge's connections that one tenant may use, in percent. Applies only if there are several "
        "tenants. A tenant of a family gets at most 10."),
    INT("edge.tenant_rate", EDGE, RELOADED, "0", 0, 1000000,
        "Rate limit for all users of one tenant on one edge together, in messages per second. 0 means unlimited, or "
        "1000 for a tenant of a family."),
    INT("edge.heartbeat_ms", EDGE, 0, "30000", 1000, 600000,
        "Heartbeat interval in milliseconds. The edge pings a client that has been silent for this long, and "
        "disconnects it after 2.5 times this interval."),
    INT("edge.edit_s", EDGE, 0, "172800", 0, 2000000000,
        "How long after sending a message its author may edit it, in seconds. 0 means no time limit."),
    INT("edge.delete_s", EDGE, 0, "172800", 0, 2000000000,
        "How long after sending a message its author may delete it for everyone, in seconds. 0 means no time limit. "
        "Group admins can always delete messages."),
    INT("edge.drain_ms", EDGE, 0, "20000", 0, 600000,
        "Time within which a stopping edge asks all its clients to reconnect, in milliseconds."),
    INT("router.sessions_max", ROUTER, LOCAL, "1000000", 1, 100000000, "Maximum number of sessions per router."),
    INT("router.ttl_ms", EDGE | ROUTER, 0, "5000", 100, 60000,
        "Request timeout at the router, in milliseconds. A request that times out fails with `unavailable`."),
    INT("router.away_s", ROUTER, 0, "600", 10, 3600,
        "Idle time on all devices after which a user is shown as away, in seconds."),
    INT("router.presence_cache_mib", ROUTER, LOCAL, "64", 1, 16384,
        "Size of a router's cache of who may see whose presence, in MiB. Each pair of users takes 8 bytes."),
    INT("router.hints_offset", EDGE | ROUTER, 0, "1000", 0, 60000,
        "Offset added to a router's endpoint port to get the port on which it publishes hints. 0 disables hints, "
        "including typing indicators."),
    PATH("store.path", 0, 0, "",
         "Directory in which each store keeps its database, in a subdirectory named after the node. Empty uses the "
         "data directory."),
    INT("store.write_buffer_mib", STORE, LOCAL, "0", 0, 4096,
        "Size of the LevelDB write buffer, in MiB. A larger buffer reduces the compaction work of a large store, but "
        "uses up to twice its size in memory and lengthens a restart. With 0, the buffer has 64 MiB below 1 GiB of "
        "data, and grows with the data to 256 MiB at 2 GiB. It shrinks again below 2 GiB of free disk space."),
    INT("store.block_cache_mib", STORE, LOCAL, "128", 1, 65536, "Size of the LevelDB block cache, in MiB."),
    INT("store.max_open_files", STORE, LOCAL, "0", 0, 100000,
        "Maximum number of table files that LevelDB keeps open. 0 derives the number at startup from the memory and "
        "the limit on open files."),
    INT("store.read_threads", STORE, LOCAL, "16", 0, 256,
        "Threads that read rows ahead of requests while a store's data does not fit in memory. With 0, the store's "
        "event loop waits for every disk read."),
    INT("store.cache_chats", STORE, LOCAL, "0", 0, 50000000,
        "Maximum number of chats that a store keeps in memory. They may have 25 members each on average. "
        "0 uses a sixteenth of the store's memory. 1 to 99 mean 100."),
    INT("store.cache_users", STORE, LOCAL, "0", 0, 50000000,
        "Maximum number of users that a store keeps in memory. It also keeps twice as many inbox positions. "
        "0 uses a sixteenth of the store's memory. 1 to 99 mean 100."),
    INT("store.channel_posts", STORE, 0, "20", 0, 100000,
        "Maximum posts per second by all subscribers of one channel together. Owners and admins are exempt. 0 means "
        "unlimited."),
    INT("store.free_min_mib", STORE, LOCAL, "256", 0, 1048576,
        "Minimum free disk space of a store, in MiB. Below it, the store rejects writes, except those that remove "
        "access or data."),
    INT("store.log_trail_kib", STORE, 0, "65536", 16, 67108864,
        "Amount of Raft log kept so that lagging replicas can catch up, in KiB. A replica that is further behind "
        "receives a snapshot."),
    INT("store.log_hold_mib", STORE, 0, "4096", 0, 67108864,
        "Maximum additional Raft log kept for replicas that are receiving a snapshot or catching up, in MiB. 0 keeps "
        "no additional log."),
    INT("store.election_ms", STORE, 0, "300", 50, 60000,
        "Raft election timeout in milliseconds. A replica starts an election after this long without a message from a "
        "leader."),
    INT("store.heartbeat_ms", STORE, 0, "50", 5, 10000,
        "Raft heartbeat interval in milliseconds. Must be a fraction of store.election_ms."),
    INT("store.balance_leaders_s", STORE, 0, "60", 0, 86400,
        "Seconds for which a shard's preferred leader must be healthy before leadership moves to it. Applies only to "
        "stores with a zone, or with home regions. 0 turns leader balancing off."),
    INT("store.copy_mib_s", STORE, LOCAL, "64", 0, 100000,
        "Maximum rate at which a replica sends snapshots, in MiB per second. 0 means unlimited."),
    INT("store.keep_days", STORE, 0, "0", 0, 36500,
        "Message retention period in days. Older messages are deleted. 0 keeps messages forever. A shorter "
        "period waits three days."),
    INT("store.retention_scan_s", STORE, 0, "3600", 60, 604800,
        "Interval at which a shard's leader scans all chats and inboxes for expired messages, in seconds."),
    INT("store.forget_s", STORE, 0, "21600", 0, 31536000,
        "Time within which deleted message text is purged from the Raft log and LevelDB's files, in seconds. With 0, "
        "it remains until enough new data has been written."),
    INT("store.forget_mib_s", STORE, LOCAL, "64", 0, 100000,
        "Maximum rate at which a store rewrites its files to purge deleted text, in MiB per second. It takes "
        "precedence over store.forget_s. 0 means unlimited."),
    INT("store.check_days", STORE, 0, "7", 0, 365,
        "Period within which every replica reads and decodes all its rows, and compares them with the other replicas, "
        "in days. With 0, only `parley doctor --check-rows` does that."),
    { "store.search_index", STORE, 0, MESH_SETTING_SWITCH, "on", 0, 0,
      "With on, stores keep an index that lets a search skip most messages. It takes at most 14 bytes per message. "
      "With off, they remove it." },
    { "store.group_presence", STORE, 0, MESH_SETTING_SWITCH, "off", 0, 0,
      "If on, the members of a group with at most 10 members see each other's presence." },
    { "store.follow_addressees", STORE, 0, MESH_SETTING_SWITCH, "on", 0, 0,
      "If on, users also follow a thread when its root mentions them, or when a reply answers their message." },
    INT("store.encrypted_members", STORE, 0, "200", 200, 500,
        "Maximum number of members of an end-to-end encrypted group."),
    INT("store.last_seen_step_s", ROUTER | STORE, 0, "60", 1, 86400,
        "Granularity of the last-seen times that other users see, in seconds."),
    INT("store.lease_ms", STORE, 0, "2500", 500, 60000,
        "Duration of a router's lease in milliseconds. A router that does not renew it within this time is removed "
        "from the ring."),
    PATH("cold.dir", 0, 0, "",
         "Directory to which stores move old messages. All stores must be on one host. If this and cold.s3_url are "
         "empty, all history stays in the stores. A new `parley serve` sets it to cold."),
    TEXT("cold.s3_url", STORE, 0, "",
         "URL of an S3-compatible bucket (https://bucket.s3.example) to which stores move old messages, instead of "
         "cold.dir."),
    TEXT("cold.s3_prefix", STORE, 0, "",
         "Prefix of all object names in cold.s3_url, such as chat/cold, for a shared bucket."),
    PATH("cold.s3_ca_file", STORE, LOCAL, "",
         "PEM file with the CA certificates to trust for cold.s3_url. Empty uses the system's certificates."),
    TEXT("cold.s3_region", STORE, 0, "us-east-1", "Region of the S3 bucket in cold.s3_url."),
    TEXT("cold.s3_credentials", STORE, LOCAL, "key_file",
         "Source of the credentials for cold.s3_url: key_file, or web_identity or container for temporary credentials "
         "from the AWS_* environment variables."),
    PATH("cold.s3_key_file", STORE, LOCAL, "",
         "File with the credentials for cold.s3_url, one per line: the access key ID, the secret key and, for "
         "temporary credentials, the session token. Changes apply at once."),
    INT("cold.after_days", STORE, 0, "35", 0, 36500,
        "Age in days at which messages move to cold storage; at least 35. 0 stops moving them."),
    INT("cold.trash_days", STORE, 0, "35", 1, 36500,
        "Days for which cold storage keeps a segment that is no longer used. With a bucket, it must exceed the age of "
        "your oldest backup."),
    INT("cold.rewrite_days", STORE, 0, "0", 0, 36500,
        "Age in days at which a segment with any unused data is rewritten. With 0, a segment is rewritten only when "
        "more than half of it is unused."),
    INT("cold.verify_days", STORE, 0, "30", 0, 3650,
        "Days in which the daily passes read and decrypt every block of cold storage once. 0 turns this off."),
    INT("cold.pass_rate", STORE, LOCAL, "6000", 100, 200000,
        "Messages per second that the daily pass of cold storage examines while clients are writing. It is five times "
        "as fast on an idle shard."),
    INT("cold.recall_all", STORE, 0, "0", 0, 1, "1 moves all messages from cold storage back into the stores."),
    INT("cold.segment_min_kib", STORE, 0, "256", 0, 8192,
        "Minimum size of a segment in cold storage, in KiB. Old messages stay in the store until their slot has this "
        "much."),
    INT("cold.cache_mib", STORE, LOCAL, "64", 1, 65536,
        "Size of a store's cache of messages from cold storage, in MiB."),
    PATH("push.apns_key_file", PUSH, 0, "",
         "APNs authentication key from Apple, a .p8 file. Empty disables push notifications through APNs."),
    TEXT("push.apns_key_id", PUSH, 0, "", "ID of the APNs key in push.apns_key_file (10 letters and digits)."),
    PATH("push.apns_sandbox_key_file", PUSH, 0, "",
         "A second APNs key, for the sandbox. Empty uses push.apns_key_file for both environments."),
    TEXT("push.apns_sandbox_key_id", PUSH, 0, "", "ID of the APNs key in push.apns_sandbox_key_file."),
    TEXT("push.apns_team", PUSH, 0, "", "ID of the Apple developer team that owns the APNs key."),
    WORDS("push.apns_apps", PUSH, 0, "",
          "Space-separated bundle IDs of the apps that use APNs. The first is the default for devices that do not "
          "specify one."),
    TEXT("push.apns_url", PUSH, 0, "https://api.push.apple.com", "URL of the APNs production service."),
    TEXT("push.apns_sandbox_url", PUSH, 0, "https://api.sandbox.push.apple.com",
         "URL of the APNs sandbox service, used for development builds of apps."),
    PATH("push.fcm_account_file", PUSH, 0, "",
         "JSON file with the Firebase service account. Empty disables push notifications through FCM."),
    INT("push.fcm_data_only", PUSH, 0, "0", 0, 1,
        "1 sends FCM data messages, which wake an Android app so that it displays the notification itself; 0 lets "
        "Android display it."),
    TEXT("push.fcm_url", PUSH, 0, "https://fcm.googleapis.com", "URL of the Firebase Cloud Messaging (FCM) service."),
    PATH("push.web_key_file", PUSH, 0, "",
         "File with the Web Push (VAPID) keys created by `parley push keys`, newest first. Empty disables push "
         "notifications to browsers and UnifiedPush."),
    TEXT("push.web_public_key", EDGE, 0, "",
         "Public key of the newest key pair in push.web_key_file, which browsers subscribe with. If empty, the web app "
         "does not offer notifications."),
    TEXT("push.web_contact", PUSH, 0, "",
         "Contact address sent to Web Push services: mailto:admin@example.com or an HTTPS URL."),
    { "push.allow", PUSH, 0, MESH_SETTING_RANGES, "", 0, 0,
      "Space-separated non-public IP addresses or CIDR ranges (10.1.0.0/16 fd00::/8) that push services may resolve "
      "to. Empty allows only public addresses." },
    PATH("push.ca_file", PUSH, LOCAL, "",
         "PEM file with the CA certificates to trust when connecting to push services. Empty uses the system's "
         "certificates."),
    INT("push.webhook_concurrency", STORE | PUSH, 0, "16", 1, 1000,
        "Maximum requests in flight per webhook and shard. Also the maximum connections from a push node to one "
        "webhook."),
    INT("push.connections", PUSH, LOCAL, "4", 1, 100, "Maximum number of concurrent connections to one push service."),
    INT("push.previews", STORE | PUSH, 0, "0", 0, 1,
        "1 includes names and message text in push notifications for users who enable previews; 0 includes them "
        "only under push.default_previews."),
    { "push.default_previews", EDGE | STORE, 0, MESH_SETTING_SWITCH, "off", 0, 0,
      "Whether push notifications show previews, also of channel posts and files, unless the user opts out." },
    { "push.per_chat", STORE, 0, MESH_SETTING_SWITCH, "off", 0, 0,
      "Whether a device shows one push notification per chat instead of one in total." },
    { "push.chat_ids", STORE, 0, MESH_SETTING_SWITCH, "off", 0, 0,
      "Whether push payloads include the chat ID and the message's seq." },
    PATH("push.styles_file", PUSH, 0, "",
         "JSON file with each tenant's notification templates, sound, category and Android channel."),
    INT("push.ttl_s", PUSH, 0, "604800", 60, 2419200,
        "Maximum age of a message for which a push notification is still sent, in seconds."),
    PATH("media.dir", 0, 0, "",
         "Directory for uploaded files (attachments). If empty, files are stored in media.s3_url, or uploads are "
         "disabled if that is empty too."),
    INT("media.max_mib", EDGE, 0, "100", 1, 1048576, "Maximum size of an uploaded file, in MiB."),
    WORDS("media.types", EDGE, 0, "*",
          "Space-separated content types that may be uploaded, such as image/* application/pdf. * allows all types."),
    INT("media.user_mib", EDGE, RELOADED, "0", 0, 1048576,
        "Daily upload quota per user, in MiB per 24 hours. 0 means unlimited, or 10 times media.max_mib in a tenant of "
        "a family."),
    INT("media.keep_days", EDGE, 0, "0", 0, 36500,
        "File retention period in days. Older files are deleted. 0 keeps files forever. A shorter period waits "
        "three days."),
    INT("media.trash_days", EDGE, 0, "35", 1, 36500,
        "Days for which a file is kept after its last message was deleted. With a bucket, it must exceed the age of "
        "your oldest backup."),
    { "media.moderation_urls", EDGE, 0, MESH_SETTING_SWITCH, "on", 0, 0,
      "Whether the moderation webhook gets a signed download URL for each file." },
    INT("media.scan_rate", EDGE, 0, "8000", 100, 1000000,
        "Maximum rate at which an edge scans for unused files, in objects per second. A file in a bucket has three "
        "objects, and costs one query to a store."),
    INT("media.free_min_mib", EDGE, LOCAL, "1024", 0, 1048576,
        "Minimum free disk space in media.dir, in MiB. An upload that would leave less is rejected."),
    TEXT("media.s3_url", EDGE, 0, "",
         "URL of an S3-compatible bucket (https://bucket.s3.example) that stores uploaded files instead of media.dir. "
         "Empty disables S3 storage."),
    TEXT("media.s3_prefix", EDGE, 0, "",
         "Prefix of all object names in media.s3_url, such as chat/media, for a shared bucket."),
    PATH("media.s3_ca_file", EDGE, LOCAL, "",
         "PEM file with the CA certificates to trust for media.s3_url. Empty uses the system's certificates."),
    TEXT("media.s3_region", EDGE, 0, "us-east-1", "Region of the S3 bucket in media.s3_url."),
    INT("media.s3_write_once", EDGE, 0, "1", 0, 1,
        "1 prevents an S3 upload URL from overwriting a file; clients must then send If-None-Match. Use 0 only if the "
        "storage rejects that header, as Backblaze B2 does."),
    INT("media.s3_part_mib", EDGE, 0, "0", 0, 5120,
        "Part size of multipart uploads to the S3 bucket, in MiB: at least 5, or 0 to disable them. An interrupted "
        "upload of a larger file repeats only one part."),
    TEXT("media.s3_credentials", EDGE, LOCAL, "key_file",
         "Source of the credentials for media.s3_url: key_file, or web_identity or container for temporary credentials "
         "from the AWS_* environment variables. The last two need media.s3_ref_key_file."),
    PATH("media.s3_key_file", EDGE, LOCAL, "",
         "File with the credentials for media.s3_url, one per line: the access key ID, the secret key and, for "
         "temporary credentials, the session token. The edge reloads it when it changes."),
    PATH("media.s3_ref_key_file", EDGE, 0, "",
         "File with a secret of at least 32 bytes that signs file references, the same on all edges. Empty derives the "
         "secret from the secret key in media.s3_key_file."),
    INT("backup.max_age_hours", STORE, 0, "0", 0, 876000,
        "Age in hours at which the last complete backup is overdue, which causes a warning in `parley doctor` and an "
        "alert. 0 expects no backups."),
    PATH("backup.dir", 0, 0, "",
         "Directory to which `parley archive` continuously copies the cluster's data. It belongs on another disk. If "
         "this and backup.s3_url are empty, nothing is archived."),
    TEXT("backup.s3_url", 0, 0, "",
         "URL of an S3-compatible bucket (https://bucket.s3.example) for the archive, instead of backup.dir."),
    TEXT("backup.s3_prefix", 0, 0, "",
         "Prefix of all object names in backup.s3_url, such as chat/archive, for a shared bucket."),
    PATH("backup.s3_ca_file", 0, LOCAL, "",
         "PEM file with the CA certificates to trust for backup.s3_url. Empty uses the system's certificates."),
    TEXT("backup.s3_region", 0, 0, "us-east-1", "Region of the S3 bucket in backup.s3_url."),
    TEXT("backup.s3_credentials", 0, LOCAL, "key_file",
         "Source of the credentials for backup.s3_url: key_file, or web_identity or container for temporary "
         "credentials from the AWS_* environment variables."),
    PATH("backup.s3_key_file", 0, LOCAL, "",
         "File with the credentials for backup.s3_url, in the format of cold.s3_key_file. Changes apply at once."),
    PATH("backup.key_file", 0, LOCAL, "",
         "File with the key that encrypts the archive, as 64 hex digits. Keep a copy elsewhere: a restore needs it."),
    { "backup.create", 0, 0, MESH_SETTING_SWITCH, "on", 0, 0,
      "Whether the archiver starts a cluster's first archive in an empty location. `parley archive init` turns it "
      "off." },
    INT("backup.keep_days", 0, 0, "14", 1, 36500, "Days for which the archive can restore any point in time."),
    INT("backup.interval_s", 0, 0, "10", 1, 60,
        "Interval at which new log entries are written to the archive, in seconds. A lost disk loses about this much."),
    { "log.level", 0, 0, MESH_SETTING_LEVEL, "info", 0, 0,
      "Minimum level of log messages: debug, info, warn or error. Nodes reload it on SIGHUP." },
};
const size_t mesh_conf_settings_count = sizeof mesh_conf_settings / sizeof *mesh_conf_settings;

const char *const mesh_conf_new_settings[] = { NULL };

const mesh_setting *mesh_conf_setting(unsigned i)
{
    return i < mesh_conf_settings_count ? &mesh_conf_settings[i] : NULL;
}

# The config of ejabberd in `make bench-peers`. ejabberd.mjs replaces the words between @ signs.
hosts: [localhost]
loglevel: warning
acme:
  auto: false
listen:
  - port: @PORT@
    ip: 127.0.0.1
    module: ejabberd_c2s
    backlog: 4096
    shaper: none
auth_method: jwt
jwt_key: "@DIR@/jwt.key"
sql_type: pgsql
sql_server: 127.0.0.1
sql_port: @SQL_PORT@
sql_database: postgres
sql_username: bench
sql_password: "@SQL_PASSWORD@"
sql_pool_size: @SQL_POOL@
sql_prepared_statements: true
modules:
  mod_mam:
    db_type: sql
    default: always
    cache_size: 100000
  mod_muc:
    history_size: 0
    default_room_options:
      mam: true

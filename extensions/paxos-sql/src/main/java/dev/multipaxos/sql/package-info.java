/**
 * A replicated SQL database. Start with {@link dev.multipaxos.sql.SqlDatabase} and {@code docs/guide/sql.md}, which
 * lists the limits and the refused statements. This page has the smaller differences from SQLite.
 *
 * <h2>Pragmas</h2>
 *
 * <p>A member runs the statements of different callers on shared SQLite connections, so it handles pragmas as follows.
 *
 * <ul>
 *   <li>{@code table_info}, {@code foreign_key_check}, {@code integrity_check} and others that only read work as in
 *       SQLite.
 *   <li>{@code user_version} and {@code application_id} are replicated.
 *   <li>{@code foreign_keys}, {@code defer_foreign_keys}, {@code recursive_triggers}, {@code legacy_alter_table} and
 *       {@code query_only} apply only to the caller's connection, transaction, script or migration.
 *   <li>{@code busy_timeout} sets the caller's lock timeout, to at least 100 ms. It reads as NULL while the leader's
 *       setting applies.
 *   <li>{@code data_version} changes with every commit, including the caller's own.
 *   <li>{@code secure_delete}, {@code synchronous}, {@code fullfsync}, {@code checkpoint_fullfsync}, {@code
 *       journal_mode}, {@code auto_vacuum} and {@code incremental_vacuum} are accepted without effect, because their
 *       promises always hold: commits are atomic and durable, deleted values are overwritten, and the file shrinks.
 *   <li>{@code cache_size}, {@code default_cache_size}, {@code cache_spill}, {@code mmap_size}, {@code page_size},
 *       {@code temp_store}, {@code threads}, {@code soft_heap_limit}, {@code shrink_memory}, {@code automatic_index},
 *       {@code read_uncommitted}, {@code journal_size_limit}, {@code wal_autocheckpoint}, a passive {@code
 *       wal_checkpoint}, {@code optimize} and {@code analysis_limit} are accepted without effect, because they only
 *       tune performance. Reading one returns the value in effect. Temporary files stay in the directory {@code sql},
 *       and only {@code ANALYZE} collects statistics.
 *   <li>{@code trusted_schema}, {@code locking_mode}, {@code encoding}, {@code count_changes}, {@code cell_size_check},
 *       {@code legacy_file_format}, and {@code wal_checkpoint} in a mode that waits, such as {@code TRUNCATE}, can be
 *       read, and set to the value in effect. Other values are ignored with a warning, which gives an alternative.
 *   <li>Any other pragma, such as {@code case_sensitive_like} or {@code max_page_count}, can be read, and set to the
 *       value in effect. Other values are refused, and the message gives an alternative.
 *   <li>An unknown name is ignored with a warning, or refused if it has a value.
 * </ul>
 *
 * <p>JDBC reports such a warning as a {@link java.sql.SQLWarning}. Each client or member also logs it, once for each
 * pragma.
 *
 * <h2>Functions</h2>
 *
 * <p>The SQLite driver adds functions whose native code can crash the process. The library replaces them:
 *
 * <ul>
 *   <li>{@code mode}, {@code lower_quartile} and {@code upper_quartile} keep all 64 bits of an integer, and the
 *       fraction of a real number that follows an integer. All running calls together can use a quarter of the heap,
 *       and need up to 48 bytes for each distinct value.
 *   <li>{@code replicate}, {@code padl}, {@code padr}, {@code padc}, {@code rightstr} and {@code strfilter} fail for
 *       text that is not valid UTF-8, and for a result that is larger than 1/16 of the heap.
 *   <li>{@code fts3_tokenizer} fails if it has two arguments.
 * </ul>
 *
 * <p>{@code total_changes()} and tables such as {@code pragma_foreign_keys} describe the shared SQLite connection, not
 * the caller's own connection or transaction.
 *
 * <p>In a read-write transaction, {@code CURRENT_TIMESTAMP} and {@code 'now'} are separate readings of the clock, even
 * within one statement. Writers share their commits, except for a transaction of several requests that calls {@code
 * random()} or a date function such as {@code datetime()}, also through a default, trigger or view. Such a transaction
 * waits for the previous commit.
 *
 * <h2>Tables</h2>
 *
 * <p>A direct query of {@code sqlite_schema} omits the library's tables, whose names begin with {@code paxos_}. They
 * are visible through views, pragmas and {@link dev.multipaxos.sql.SqlDatabase#read}. {@code ANALYZE} is replicated,
 * but direct writes to the {@code sqlite_stat} tables are not.
 *
 * <p>A {@code STRICT} table always checks a row's types before its other constraints. This is because the leader adds
 * {@code BEFORE} triggers to capture the changed rows, and SQLite checks the types first if a table has such a trigger.
 * For the same reason, with {@code recursive_triggers} on, an {@code UPDATE OR REPLACE} fails if a foreign key action
 * of a replaced row changes the same table.
 */
@NullMarked
package dev.multipaxos.sql;

import org.jspecify.annotations.NullMarked;

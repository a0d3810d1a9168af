package dev.multipaxos.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

/** The example of the guide. */
public final class Users extends RocksStateMachine<String, Long> {
    public Users(RocksStore store) {
        super(store);
    }

    /** Registers a name, and returns 1 if it is new. */
    @Override
    protected Long apply(Context at, String name, RocksTransaction transaction) {
        byte[] key = name.getBytes(UTF_8);
        if (transaction.get(key) != null) {
            return 0L;
        }
        transaction.put(key, at.logTime().toString().getBytes(UTF_8));
        return 1L;
    }

    /** Counts the names with a prefix. */
    @Override
    public Long query(Context at, String prefix, RocksView view) {
        return view.scan(KeyRange.prefix(prefix.getBytes(UTF_8))).count();
    }
}

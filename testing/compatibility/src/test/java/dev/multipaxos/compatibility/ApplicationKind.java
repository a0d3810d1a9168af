package dev.multipaxos.compatibility;

import dev.multipaxos.compatibility.Application.Setup;
import java.util.Locale;

/** The {@link Application}s. In lower case, a constant begins the name of a directory of stored data. */
enum ApplicationKind {
    NODE,
    STORE,
    SESSIONS,
    CALLBACKS,
    FEED,
    LOCKS,
    HEAP_JSON,
    ROCKS_JSON,
    HOSTS,
    SQL,
    RANGES,
    DISK_RANGES;

    /** {@return the kind of a directory, whose name is like {@code node-3} for a cluster of three members} */
    static ApplicationKind of(String directory) {
        return valueOf(directory.substring(0, directory.indexOf('-')).toUpperCase(Locale.ROOT));
    }

    Application start(Setup setup) {
        return switch (this) {
            case NODE -> NodeApplication.of(new History(), setup);
            case STORE -> NodeApplication.withStore(setup);
            case SESSIONS -> NodeApplication.of(new History.WithSessions(), setup);
            case CALLBACKS -> NodeApplication.of(new History.WithCallbacks(), setup);
            case FEED -> new FeedApplication(setup);
            case LOCKS -> new LocksApplication(setup);
            case HEAP_JSON -> JsonApplication.inHeap(setup);
            case ROCKS_JSON -> JsonApplication.inRocksDb(setup);
            case HOSTS -> new HostApplication(setup);
            case SQL -> new SqlApplication(setup);
            case RANGES -> RangesApplication.inHeap(setup);
            case DISK_RANGES -> RangesApplication.inRocksDb(setup);
        };
    }

    /** {@return whether the application needs TCP. It then has one member, which can start at any address} */
    boolean needsTcp() {
        return this == HEAP_JSON || this == ROCKS_JSON || isRanges();
    }

    boolean isRanges() {
        return this == RANGES || this == DISK_RANGES;
    }
}

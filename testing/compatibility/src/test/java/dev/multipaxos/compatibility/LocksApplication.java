package dev.multipaxos.compatibility;

import dev.multipaxos.locks.Locks;
import java.util.List;
import java.util.stream.Stream;

/** A node that uses the lock table of its group. */
final class LocksApplication extends NodeApplication {

    private final StoredLocks locks = new StoredLocks(Locks.on(node));

    LocksApplication(Setup setup) {
        this(new History(), setup);
    }

    private LocksApplication(History history, Setup setup) {
        super(history, history::lines, setup);
    }

    @Override
    public void write(int round) {
        locks.cycle();
        super.write(round);
    }

    @Override
    public void holdLock(int number) {
        locks.hold(number);
    }

    @Override
    public List<String> state() {
        return Stream.concat(super.state().stream(), locks.state().stream()).toList();
    }

    @Override
    public void close() {
        locks.close();
        super.close();
    }
}

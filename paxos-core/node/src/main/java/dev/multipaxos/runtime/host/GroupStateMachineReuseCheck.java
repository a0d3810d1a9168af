package dev.multipaxos.runtime.host;

import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.HashSet;
import java.util.Set;

/** Detects a factory that returns the same state machine twice. Instances are held weakly, by identity. Thread-safe. */
final class GroupStateMachineReuseCheck {

    private static final class Made extends WeakReference<Object> {
        private final int hash;

        Made(Object machine, ReferenceQueue<Object> collected) {
            super(machine, collected);
            this.hash = System.identityHashCode(machine);
        }

        @Override
        public boolean equals(Object other) {
            Object machine = get();
            return other == this || (machine != null && other instanceof Made that && that.refersTo(machine));
        }

        @Override
        public int hashCode() {
            return hash;
        }
    }

    private final Set<Reference<?>> all = new HashSet<>();
    private final ReferenceQueue<Object> collected = new ReferenceQueue<>();

    /** {@return whether the factory has never returned this instance before} */
    synchronized boolean isNew(Object machine) {
        for (Reference<?> gone = collected.poll(); gone != null; gone = collected.poll()) {
            all.remove(gone);
        }
        return all.add(new Made(machine, collected));
    }
}

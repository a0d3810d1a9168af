/** Distributed locks and leader election. See {@link dev.multipaxos.locks.Locks}. */
module dev.multipaxos.locks {
    requires static transitive org.jspecify;
    requires transitive dev.multipaxos;
    requires org.slf4j;

    exports dev.multipaxos.locks;
}

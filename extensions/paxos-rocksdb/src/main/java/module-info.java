/** Replicated state machines that keep their state in RocksDB. */
@SuppressWarnings("requires-transitive-automatic") // RocksDB's jar has no module descriptor.
module dev.multipaxos.rocksdb {
    requires static transitive org.jspecify;
    requires transitive dev.multipaxos;
    requires transitive rocksdbjni;
    requires static dev.multipaxos.ranges;
    requires org.slf4j;

    exports dev.multipaxos.rocksdb;
}

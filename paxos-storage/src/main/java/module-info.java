/** Stores the journal (write-ahead log) on a local disk: {@link dev.multipaxos.storage.FileStorage}. */
@SuppressWarnings("module") // The simulator, which provides its own disk, is compiled after this module.
module dev.multipaxos.storage {
    requires static transitive org.jspecify;
    requires transitive dev.multipaxos;
    requires org.slf4j;
    requires jdk.unsupported; // This provides ExtendedOpenOption.DIRECT.

    exports dev.multipaxos.storage;
    exports dev.multipaxos.storage.disk to
            dev.multipaxos.testkit;
    exports dev.multipaxos.storage.inspect to
            dev.multipaxos.testkit;
}

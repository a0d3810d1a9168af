/** Stores the journal (write-ahead log) on a local disk: {@link dev.multipaxos.storage.FileStorage}. */
@SuppressWarnings("module") // The test kit, to which two packages are exported, is compiled after this module.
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

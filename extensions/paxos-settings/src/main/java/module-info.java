/** Settings from properties or environment variables. */
module dev.multipaxos.settings {
    requires static transitive org.jspecify;
    requires transitive dev.multipaxos;
    requires transitive dev.multipaxos.storage;
    requires transitive dev.multipaxos.transport.netty;
    requires org.slf4j;

    exports dev.multipaxos.settings;
}

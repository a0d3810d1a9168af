/**
 * The replication library: the API for applications ({@link dev.multipaxos}) and for operators' tools ({@link
 * dev.multipaxos.operator}). A module that requires this one also reads {@code dev.multipaxos.protocol}.
 */
@SuppressWarnings("module") // The modules in the qualified exports are compiled after this module.
module dev.multipaxos {
    requires transitive dev.multipaxos.protocol;
    requires static transitive org.jspecify;
    requires static jdk.jfr; // A custom runtime image may omit this module.
    requires com.google.protobuf;
    requires org.slf4j;

    exports dev.multipaxos;
    exports dev.multipaxos.operator;
    exports dev.multipaxos.crypto to
            dev.multipaxos.ranges;
    exports dev.multipaxos.operator.backup to
            dev.multipaxos.ranges;
    exports dev.multipaxos.requestids to
            dev.multipaxos.rocksdb,
            dev.multipaxos.testkit;
    exports dev.multipaxos.service to
            dev.multipaxos.locks,
            dev.multipaxos.ranges,
            dev.multipaxos.sql,
            dev.multipaxos.testkit,
            dev.multipaxos.transport.netty;
    exports dev.multipaxos.sender to
            dev.multipaxos.locks,
            dev.multipaxos.testkit,
            dev.multipaxos.transport.netty;
    exports dev.multipaxos.util to
            dev.multipaxos.live,
            dev.multipaxos.locks,
            dev.multipaxos.micrometer,
            dev.multipaxos.ranges,
            dev.multipaxos.rocksdb,
            dev.multipaxos.settings,
            dev.multipaxos.spring,
            dev.multipaxos.sql,
            dev.multipaxos.storage,
            dev.multipaxos.testkit,
            dev.multipaxos.transport.netty;
    exports dev.multipaxos.work to
            dev.multipaxos.locks,
            dev.multipaxos.spring,
            dev.multipaxos.testkit,
            dev.multipaxos.transport.netty;
    exports dev.multipaxos.runtime.base.config to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.base.loop to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.base.monitoring to
            dev.multipaxos.live,
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.cluster.leadership to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.cluster.startup to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.group to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.host to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.host.catalog to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.host.journal to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.host.workers to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.node to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.replication.peer to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.replication.snapshot to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.state.checkpoint to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.state.clock to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.state.divergence to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.state.execution to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.state.locks to
            dev.multipaxos.locks;
    exports dev.multipaxos.runtime.state.session to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.state.store to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.status to
            dev.multipaxos.live,
            dev.multipaxos.testkit;
    exports dev.multipaxos.wire to
            dev.multipaxos.locks,
            dev.multipaxos.ranges,
            dev.multipaxos.sql,
            dev.multipaxos.testkit,
            dev.multipaxos.transport.netty;
    exports dev.multipaxos.wire.catalog to
            dev.multipaxos.testkit,
            dev.multipaxos.transport.netty;
    exports dev.multipaxos.wire.client to
            dev.multipaxos.testkit,
            dev.multipaxos.transport.netty;
    exports dev.multipaxos.wire.locks to
            dev.multipaxos.locks,
            dev.multipaxos.testkit,
            dev.multipaxos.transport.netty;
    exports dev.multipaxos.wire.peer to
            dev.multipaxos.testkit,
            dev.multipaxos.transport.netty;
    exports dev.multipaxos.wire.stored to
            dev.multipaxos.sql,
            dev.multipaxos.testkit;
}

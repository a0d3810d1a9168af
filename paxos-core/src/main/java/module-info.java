/**
 * The replication library: the API for applications ({@link dev.multipaxos}), the interfaces for transport and storage
 * implementations ({@link dev.multipaxos.spi}), and the pure protocol for programs with their own event loop, disk and
 * network ({@link dev.multipaxos.core}).
 */
@SuppressWarnings("module") // The modules in the qualified exports are compiled after this module.
module dev.multipaxos {
    requires static transitive org.jspecify;
    requires static jdk.jfr; // A custom runtime image may omit this module.
    requires com.google.protobuf;
    requires org.slf4j;

    exports dev.multipaxos;
    exports dev.multipaxos.bytes;
    exports dev.multipaxos.core;
    exports dev.multipaxos.operator;
    exports dev.multipaxos.spi;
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
    exports dev.multipaxos.runtime.clock to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.config to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.divergence to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.execution to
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
    exports dev.multipaxos.runtime.locks to
            dev.multipaxos.locks;
    exports dev.multipaxos.runtime.leadership to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.loop to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.monitoring to
            dev.multipaxos.live,
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.node to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.peer to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.session to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.snapshot to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.startup to
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.status to
            dev.multipaxos.live,
            dev.multipaxos.testkit;
    exports dev.multipaxos.runtime.store to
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

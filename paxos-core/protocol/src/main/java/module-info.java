/**
 * The pure protocol, for programs with their own event loop, disk and network ({@link dev.multipaxos.core}), and the
 * interfaces for transport and storage implementations ({@link dev.multipaxos.spi}).
 */
@SuppressWarnings("module") // The modules in the qualified directives are compiled after this module.
module dev.multipaxos.protocol {
    requires static transitive org.jspecify;

    exports dev.multipaxos.bytes;
    exports dev.multipaxos.core;
    exports dev.multipaxos.spi;
    exports dev.multipaxos.driver to
            dev.multipaxos,
            dev.multipaxos.ranges,
            dev.multipaxos.testkit,
            dev.multipaxos.transport.netty;

    // A node checks by reflection which optional methods its storage and transport lack.
    opens dev.multipaxos.spi to
            dev.multipaxos;
}

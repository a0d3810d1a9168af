package dev.multipaxos.wire.stored;

import java.io.IOException;

/** Checks the Protocol Buffers library that the application provides. */
public final class ProtocolBuffers {
    /** The generated classes refuse a version that is older than their generator, {@code protoc.version} in the POM. */
    private static final String OLDEST_VERSION = "4.28.3";

    interface Trial {
        void run() throws IOException;
    }

    private ProtocolBuffers() {}

    /**
     * Checks that the codecs work with the library on the class path.
     *
     * @throws IOException if the codecs do not work; the message states the required version
     */
    public static void check() throws IOException {
        check(() ->
                RecordCodec.decodeRuntimes(RecordCodec.CONFIRMED, RecordCodec.encode(new BootstrapConfirmedRecord(1))));
    }

    static void check(Trial trial) throws IOException {
        try {
            trial.run();
        } catch (LinkageError | RuntimeException e) { // A mixture of two versions links, but then throws.
            Throwable why = e.getCause() == null ? e : e.getCause(); // The cause states the version that was found.
            throw new IOException(
                    "the library needs Protocol Buffers " + OLDEST_VERSION
                            + " or a later 4.x (com.google.protobuf:protobuf-java), but the class path has another version or"
                            + " none. If your application needs another version, replace paxos-core, paxos-storage and"
                            + " paxos-transport-netty with dev.multipaxos:paxos-shaded. The cause: " + why,
                    e);
        }
    }
}

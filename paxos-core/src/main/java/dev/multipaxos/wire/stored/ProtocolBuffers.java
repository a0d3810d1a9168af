package dev.multipaxos.wire.stored;

import com.google.protobuf.RuntimeVersion;
import java.io.IOException;

/** Checks the Protocol Buffers library that the application provides. */
public final class ProtocolBuffers {

    private ProtocolBuffers() {}

    /**
     * Checks that the codecs work with the library on the class path.
     *
     * @throws IOException if the codecs do not work; the message states the required version
     */
    public static void check() throws IOException {
        try {
            RecordCodec.decodeRuntimes(RecordCodec.CONFIRMED, RecordCodec.encode(new BootstrapConfirmedRecord(1)));
        } catch (LinkageError e) {
            Throwable why = e.getCause() == null ? e : e.getCause(); // The cause states the version that was found.
            throw new IOException(
                    "the library needs Protocol Buffers " + RuntimeVersion.OSS_MAJOR + "." + RuntimeVersion.OSS_MINOR
                            + " or a later " + RuntimeVersion.OSS_MAJOR
                            + ".x (com.google.protobuf:protobuf-java), but the class path has another version or"
                            + " none: " + why,
                    e);
        }
    }
}

package dev.multipaxos.wire.stored;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Register;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.RegisterCodec;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.SnapshotProto.SnapshotConfiguration;
import dev.multipaxos.wire.proto.SnapshotProto.SnapshotHeader;
import dev.multipaxos.wire.proto.SnapshotProto.SnapshotResult;
import dev.multipaxos.wire.proto.SnapshotProto.SnapshotSession;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/**
 * Encodes and decodes the parts of a snapshot one at a time. A reader never holds more than one part, and allocates
 * memory only for data that is actually present. Stateless and thread-safe.
 */
public final class SnapshotCodec {
    /**
     * The highest supported format. Snapshots taken after a membership change use this format, so that an older library
     * version rejects them instead of ignoring the change.
     */
    public static final int FORMAT = 3;

    /** The format written after the feature levels have been raised. */
    private static final int FORMAT_WITH_LEVELS = 2;

    /** The format without feature levels. */
    private static final int FORMAT_WITHOUT_LEVELS = 1;

    /** The maximum size of a header, configuration or session. A cached result may have any size. */
    private static final int PART_BYTES_MAX = 1 << 20;

    private static final int PART_BYTES_FIRST = 4 << 10;

    private static final Parser<SnapshotHeader> HEADER = HeaderFields.parser(SnapshotHeader.parser());
    private static final Parser<SnapshotConfiguration> CONFIGURATION =
            HeaderFields.parser(SnapshotConfiguration.parser());
    private static final Parser<SnapshotSession> SESSION = HeaderFields.parser(SnapshotSession.parser());
    private static final Parser<SnapshotResult> RESULT = HeaderFields.parser(SnapshotResult.parser());

    private SnapshotCodec() {}

    /** Encodes a part with a length prefix. */
    public static Bytes encode(SnapshotPart part) {
        return HeaderFields.delimited(toProto(part));
    }

    private static MessageLite toProto(SnapshotPart part) {
        return switch (part) {
            case SnapshotPart.Header header -> {
                boolean isRaised = !header.levels().equals(FeatureLevels.NONE);
                Register register = header.register();
                SnapshotHeader.Builder proto = SnapshotHeader.newBuilder()
                        .setFormat(register != null ? FORMAT : isRaised ? FORMAT_WITH_LEVELS : FORMAT_WITHOUT_LEVELS)
                        .setSlot(header.slot())
                        .setLogTimeMillis(header.logTimeMillis())
                        .setWrittenMillis(header.writtenMillis())
                        .setConfigurations(header.configurations())
                        .setSessions(header.sessions())
                        .setInstanceId(header.instanceId())
                        .setMetadata(wrapped(header.metadata()));
                if (isRaised) {
                    proto.setLevels(header.levels().toProto());
                }
                if (register != null) {
                    proto.setRegister(wrapped(RegisterCodec.encode(register)));
                }
                yield proto.build();
            }
            case SnapshotPart.Configuration configuration ->
                SnapshotConfiguration.newBuilder()
                        .setFirstSlot(configuration.firstSlot())
                        .setBootstrapRecord(wrapped(BootstrapConfigCodec.encode(configuration.bootstrapConfig())))
                        .build();
            case SnapshotPart.Session session ->
                SnapshotSession.newBuilder()
                        .setId(session.id())
                        .setLastUseMillis(session.lastUseMillis())
                        .setFloor(session.floor())
                        .setResults(session.results())
                        .build();
            case SnapshotPart.CachedResult result ->
                SnapshotResult.newBuilder()
                        .setSequence(result.sequence())
                        .setResult(wrapped(result.result()))
                        .build();
        };
    }

    private static ByteString wrapped(Bytes bytes) {
        return UnsafeByteOperations.unsafeWrap(bytes.array(), bytes.offset(), bytes.length());
    }

    /**
     * Reads the header, which is the first part of a snapshot.
     *
     * @throws WireException if the header is invalid or has a newer format
     * @throws IOException if {@code in} fails
     */
    public static SnapshotPart.Header readHeader(InputStream in) throws IOException {
        SnapshotHeader header = parse("header of a snapshot", HEADER, next(in, PART_BYTES_MAX));
        if (header.getFormat() < 1 || header.getFormat() > FORMAT) {
            throw HeaderFields.bad("the snapshot has format " + header.getFormat()
                    + ", but this version reads formats up to " + FORMAT + "; a newer version may have written it");
        }
        if (header.getConfigurations() < 1) {
            throw HeaderFields.bad("a snapshot without a configuration");
        }
        return new SnapshotPart.Header(
                HeaderFields.notNegative("the slot of a snapshot", header.getSlot()),
                header.getLogTimeMillis(),
                header.getWrittenMillis(),
                header.getConfigurations(),
                (int) HeaderFields.notNegative("the number of sessions", header.getSessions()),
                FeatureLevels.of(header.getLevels()),
                header.getRegister().isEmpty()
                        ? null
                        : RegisterCodec.decode(Bytes.wrap(header.getRegister().toByteArray())),
                header.getInstanceId(),
                Bytes.wrap(header.getMetadata().toByteArray()));
    }

    /**
     * Reads the next part, which must be a configuration.
     *
     * @throws WireException if the part is invalid
     * @throws IOException if {@code in} fails
     */
    public static SnapshotPart.Configuration readConfiguration(InputStream in) throws IOException {
        SnapshotConfiguration configuration =
                parse("configuration of a snapshot", CONFIGURATION, next(in, PART_BYTES_MAX));
        return new SnapshotPart.Configuration(
                HeaderFields.slot(configuration.getFirstSlot()),
                BootstrapConfigCodec.decode(
                        Bytes.wrap(configuration.getBootstrapRecord().toByteArray())));
    }

    /**
     * Reads the next part, which must be a session.
     *
     * @throws WireException if the part is invalid
     * @throws IOException if {@code in} fails
     */
    public static SnapshotPart.Session readSession(InputStream in) throws IOException {
        SnapshotSession session = parse("session in a snapshot", SESSION, next(in, PART_BYTES_MAX));
        if (session.getFloor() < 1) {
            throw HeaderFields.bad(
                    "session " + session.getId() + " has an invalid lowest sequence number: " + session.getFloor());
        }
        return new SnapshotPart.Session(session.getId(), session.getLastUseMillis(), session.getFloor(), (int)
                HeaderFields.notNegative("the number of results", session.getResults()));
    }

    /**
     * Reads the next part, which must be a cached result.
     *
     * @throws WireException if the part is invalid
     * @throws IOException if {@code in} fails
     */
    public static SnapshotPart.CachedResult readResult(InputStream in) throws IOException {
        SnapshotResult result = parse("result in a snapshot", RESULT, next(in, Integer.MAX_VALUE));
        return new SnapshotPart.CachedResult(
                HeaderFields.slot(result.getSequence()),
                Bytes.wrap(result.getResult().toByteArray()));
    }

    private static <T> T parse(String what, Parser<T> parser, byte[] bytes) throws WireException {
        try {
            return parser.parseFrom(bytes);
        } catch (IOException e) {
            throw HeaderFields.invalid(what, e);
        }
    }

    private static byte[] next(InputStream in, int bytesMax) throws IOException {
        int length = readLength(in);
        if (length < 0 || length > bytesMax) {
            throw HeaderFields.bad("a part of " + Integer.toUnsignedString(length) + " bytes, but the maximum is "
                    + bytesMax + "; this is not a snapshot");
        }
        // The buffer grows on demand, so a corrupt length wastes little memory.
        byte[] bytes = new byte[Math.min(length, PART_BYTES_FIRST)];
        int read = in.readNBytes(bytes, 0, bytes.length);
        while (read == bytes.length && read < length) {
            bytes = Arrays.copyOf(bytes, (int) Math.min(length, 2L * read));
            read += in.readNBytes(bytes, read, bytes.length - read);
        }
        if (read < length) {
            throw HeaderFields.bad("a part of " + length + " bytes is truncated after " + read);
        }
        return bytes;
    }

    private static int readLength(InputStream in) throws IOException {
        int first = in.read();
        if (first < 0) {
            throw HeaderFields.bad("the snapshot ends where a part of it should begin");
        }
        try {
            return CodedInputStream.readRawVarint32(first, in);
        } catch (InvalidProtocolBufferException e) {
            throw HeaderFields.invalid("length of a snapshot's part", e);
        }
    }
}

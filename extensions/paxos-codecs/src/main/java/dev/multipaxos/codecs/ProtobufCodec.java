package dev.multipaxos.codecs;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.GeneratedMessageLite;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The codec that {@link Protobuf} creates. Thread-safe.
 *
 * <p>The behaviour of {@link #encode} and {@link #decode} is part of the stored format: old commands must decode as
 * they always did, and members compare the bytes of their results (decision 0076).
 */
final class ProtobufCodec<M extends MessageLite> implements Codec<M> {
    /** The encoding of a null result. No message starts with a zero byte, because field numbers start at 1. */
    private static final Bytes NULL = Bytes.wrap(new byte[1]);

    private static final int ANY_VERSION = Integer.MAX_VALUE;

    private final Parser<M> parser;
    private final @Nullable ProtobufSchema schema; // null for a lite message
    private final boolean acceptsAll;

    ProtobufCodec(Parser<M> parser, Protobuf.Options options) {
        this.parser = parser;
        this.acceptsAll = options.acceptsUnknown && options.versions.isEmpty();
        M empty;
        try {
            empty = parser.parsePartialFrom(new byte[0]);
        } catch (IOException e) {
            throw new IllegalArgumentException("the parser cannot create an empty message: " + e.getMessage(), e);
        }
        // The first test keeps protobuf-javalite from looking for the class Message, which it lacks.
        if (!(empty instanceof GeneratedMessageLite<?, ?>) && empty instanceof Message message) {
            this.schema = new ProtobufSchema(message.getDescriptorForType(), options);
        } else if (options.versions.isEmpty() && options.packedTypes.isEmpty()) {
            this.schema = null;
        } else {
            throw new IllegalArgumentException("since and allowInAny need a descriptor, but "
                    + empty.getClass().getName() + " is a lite message. Generate it without the option lite, or wrap"
                    + " the codec in one that overrides decodeAtVersion");
        }
    }

    @Override
    public Bytes encode(M message) {
        Objects.requireNonNull(message, "null cannot be proposed");
        byte[] bytes = new byte[message.getSerializedSize()];
        CodedOutputStream output = CodedOutputStream.newInstance(bytes);
        output.useDeterministicSerialization();
        try {
            message.writeTo(output);
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot encode the protobuf message: " + e.getMessage(), e);
        }
        return Bytes.wrap(bytes);
    }

    @Override
    public Bytes encodeExactly(M message) {
        Bytes bytes = encode(message);
        try {
            if (schema == null) {
                decodeExactly(bytes);
            } else {
                ProtobufScan.checkAndSort(schema, bytes);
            }
        } catch (IllegalArgumentException e) {
            throw new PaxosException.NotExecuted(String.valueOf(e.getMessage()));
        }
        return bytes;
    }

    @Override
    public Bytes encodeNull() {
        return NULL;
    }

    @Override
    @SuppressWarnings("NullAway") // A result may be null.
    public M decode(Bytes bytes) {
        try {
            return bytes.equals(NULL) ? null : parser.parseFrom(bytes.array(), bytes.offset(), bytes.length());
        } catch (IOException e) {
            throw undecodable(e);
        }
    }

    @Override
    public M decodeExactly(Bytes bytes) {
        return decodeAtVersion(bytes, ANY_VERSION);
    }

    @Override
    public M decodeAtVersion(Bytes bytes, int version) {
        M message = decode(bytes);
        if (acceptsAll || bytes.equals(NULL)) {
            return message;
        }
        if (schema == null) {
            LiteMessageCheck.check(message);
        } else {
            ProtobufScan.check(schema, bytes, version);
        }
        return message;
    }

    static IllegalArgumentException undecodable(IOException cause) {
        return new IllegalArgumentException("cannot decode the protobuf message: " + cause.getMessage(), cause);
    }

    /** {@return the exception for a part of a command that the schema lacks} */
    static IllegalArgumentException unknown(String part) {
        return new IllegalArgumentException(part + ", which the schema of this release lacks. Run a release that knows"
                + " it on every member, or propose the message without it. See docs/guide/json.md#protocol-buffers");
    }
}

package dev.multipaxos.codecs;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.multipaxos.Codec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.NullUnmarked;

/**
 * Creates thread-safe codecs for Protocol Buffers messages, using the application's own protobuf-java. A codec throws
 * {@link IllegalArgumentException} on invalid input.
 *
 * <p>A member that ignored a part of a command would diverge from the others. A command or query is therefore refused
 * if it has one of these parts, at any depth:
 *
 * <ul>
 *   <li>a field or an enum value that the schema neither declares nor reserves;
 *   <li>an extension, which would be decoded as an unknown field;
 *   <li>an {@code Any} whose type the codec {@linkplain Options#allowInAny does not know}.
 * </ul>
 *
 * <p>Results are not checked. The keys of maps are sorted, but inside an {@code Any} or a {@code DynamicMessage} only
 * those of commands and queries.
 *
 * <p>A lite message has no descriptor. Its codec therefore also refuses reserved numbers, and does not look into an
 * {@code Any}.
 *
 * <p>A codec that wraps one of these codecs must forward {@link Codec#encodeExactly}, {@link Codec#decodeExactly} and
 * {@link Codec#decodeAtVersion}.
 */
public final class Protobuf {
    private Protobuf() {}

    /** {@return a codec for the messages of a parser} */
    @NullUnmarked
    public static <M extends MessageLite> Codec<M> codec(Parser<M> parser) {
        return codec(parser, options -> {});
    }

    /**
     * {@return a codec with the options that the last argument sets} Members and clients of one release need the same
     * options, and these must admit every stored command.
     *
     * @throws IllegalArgumentException if an option names something that the schema lacks, or needs the descriptor of a
     *     lite message
     */
    @NullUnmarked
    public static <M extends MessageLite> Codec<M> codec(Parser<M> parser, Consumer<Options> customizer) {
        Options options = new Options();
        customizer.accept(options);
        return new ProtobufCodec<>(Objects.requireNonNull(parser, "parser"), options);
    }

    /** Describes which commands and queries a codec accepts. An instance is valid only inside its customizer. */
    public static final class Options {
        final Map<String, Integer> versions = new LinkedHashMap<>();
        final List<Descriptor> packedTypes = new ArrayList<>();
        boolean acceptsUnknown;

        private Options() {}

        /**
         * Declares the {@linkplain dev.multipaxos.PaxosNode.Builder#version version of the application} that added a
         * field, an enum value or a message type, as {@link Since} does for JSON. Until every member runs that version,
         * a command that contains it fails with {@link dev.multipaxos.PaxosException.NotExecuted} and does not enter
         * the log. A command contains a field if the field is serialized, so an {@code optional} field counts even if
         * it is set to zero.
         *
         * @param name the name in the schema, such as {@code shop.Order.discount}, {@code shop.Color.BLUE} or {@code
         *     shop.Refund}. The package of the codec's own message may be left out
         */
        public Options since(int version, String name) {
            versions.merge(Objects.requireNonNull(name, "name"), version, Math::max);
            return this;
        }

        /**
         * Lets an {@code Any} hold a type, and the other types of its file and of that file's imports. The codec always
         * knows the types of its own message's file and imports, and these well-known types: {@code Struct}, {@code
         * Timestamp}, {@code Duration}, {@code FieldMask}, {@code Empty} and the wrappers.
         */
        public Options allowInAny(Descriptor type) {
            packedTypes.add(Objects.requireNonNull(type, "type"));
            return this;
        }

        /**
         * Accepts all unknown fields, enum values, extensions and types in an {@code Any}. Members diverge if one of
         * them acts on a part that another does not know. {@link #since} still applies.
         */
        public Options acceptUnknownFields() {
            acceptsUnknown = true;
            return this;
        }
    }
}

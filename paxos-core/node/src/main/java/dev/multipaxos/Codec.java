package dev.multipaxos;

import dev.multipaxos.bytes.Bytes;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.NullUnmarked;
import org.jspecify.annotations.Nullable;

/**
 * Encodes commands or results to bytes and decodes them. A codec is called concurrently from any thread, and must
 * encode the same value to the same bytes on every member.
 *
 * <p>The library's codecs that can encode a null result leave the nullness of their type unspecified. Kotlin therefore
 * accepts {@link #utf8()} for both {@code String} and {@code String?}.
 *
 * @param <T> the type of the values
 */
public interface Codec<T extends @Nullable Object> {

    /**
     * Encodes a value.
     *
     * @return the encoded bytes; their backing array must not be modified afterwards
     */
    Bytes encode(T value);

    /**
     * Encodes a command or a query, and refuses it if {@link #decode} would return a different value. Results are
     * encoded with {@link #encode} instead, because a command that has been executed can no longer be refused. A codec
     * that wraps another codec must forward this method.
     *
     * @param value the command or query
     * @return the encoded bytes; by default the result of {@link #encode}
     * @throws PaxosException.NotExecuted if the value cannot be represented. The call then fails with this exception
     */
    default Bytes encodeExactly(T value) {
        return encode(value);
    }

    /**
     * Encodes a null result, which {@link StateMachine#apply} and {@link StateMachine#query} may return. A codec whose
     * {@link #encode} accepts null does not need to override this method.
     *
     * @return bytes that {@link #decode} decodes to null. The default implementation returns null, which makes the
     *     library call {@link #encode} instead
     */
    default @Nullable Bytes encodeNull() {
        return null;
    }

    /**
     * Decodes a value. This method must accept the bytes that any other member encodes, even if that member runs an
     * older version of the application. It must throw on invalid input and must have no side effects. If a chosen
     * (committed) command cannot be decoded, every member stops. To prevent this, a member that receives a command
     * decodes it before the command enters the log.
     *
     * @param bytes the output of {@link #encode}
     * @return the value
     */
    T decode(Bytes bytes);

    /**
     * Decodes a command or a query, and throws if {@link #decode} would ignore a part of it, such as a field that only
     * a later version of the application knows. A member that ignored that part would diverge from the others. Results
     * are decoded with {@link #decode} instead. So are the commands that entered the log while a member ran a library
     * without this method, because they must replay with their old meaning.
     *
     * <p>Every member stops at a chosen command for which this method throws, so {@link #decodeAtVersion} must refuse
     * such a command too. A codec that wraps another codec must forward both methods.
     *
     * @param bytes the encoded command or query
     * @return the same value as {@link #decode}, which the default implementation calls
     */
    default T decodeExactly(Bytes bytes) {
        return decode(bytes);
    }

    /**
     * Decodes a command that is about to enter the log, and refuses it if it needs a later {@linkplain
     * PaxosNode.Builder#version version of the application} than the given one. This keeps a new command away from the
     * members that have not been upgraded. A command that is accepted at one version must be accepted at all later
     * versions. A codec that wraps another codec must forward this method.
     *
     * @param bytes the encoded command
     * @param version a version of the application, usually the cluster version
     * @return the command; by default the result of {@link #decodeExactly}
     * @throws PaxosException.NotExecuted if the command needs a later version. The message should name the part of the
     *     command that is new
     */
    default T decodeAtVersion(Bytes bytes, int version) {
        return decodeExactly(bytes);
    }

    /**
     * Declares that {@link #decode} is cheap enough for the event loop, the thread that runs the protocol. A member
     * decodes each incoming command to check that it is valid. With a cheap codec, the member does so on the event
     * loop, which avoids two thread switches. Commands that also need authorization or
     * {@linkplain AdmittingStateMachine admission} are still checked on another thread. Return true only if three
     * conditions hold for every input, even an invalid one: decoding never blocks, it takes about as long as copying
     * the input, and its recursion depth has a small bound. A slow codec on the event loop delays heartbeats and causes
     * elections.
     *
     * @return whether decoding is cheap; false by default. The result must not change
     */
    default boolean isCheap() {
        return false;
    }

    /**
     * Creates a codec from two functions.
     *
     * @param encode converts a value to bytes
     * @param decode converts bytes to a value
     * @param <T> the type of the values
     */
    static <T extends @Nullable Object> Codec<T> of(Function<T, byte[]> encode, Function<byte[], T> decode) {
        return new Codec<>() {
            @Override
            public Bytes encode(T value) {
                return Bytes.wrap(encode.apply(value));
            }

            @Override
            public T decode(Bytes bytes) {
                return decode.apply(bytes.toArray());
            }
        };
    }

    /** {@return a codec that encodes a long as 8 big-endian bytes, and a null result as an empty byte sequence} */
    @NullUnmarked
    static Codec<Long> int64() {
        return new Codec<>() {
            @Override
            public Bytes encode(Long value) {
                Objects.requireNonNull(value, "the int64 codec cannot encode null, so null cannot be proposed");
                byte[] bytes = new byte[Long.BYTES];
                long rest = value;
                for (int i = bytes.length - 1; i >= 0; i--) {
                    bytes[i] = (byte) rest;
                    rest >>>= Byte.SIZE;
                }
                return Bytes.wrap(bytes);
            }

            @Override
            public Bytes encodeNull() {
                return Bytes.EMPTY;
            }

            @Override
            public Long decode(Bytes bytes) {
                return bytes.length() == 0
                        ? null
                        : ByteBuffer.wrap(bytes.array(), bytes.offset(), bytes.length())
                                .getLong();
            }
        };
    }

    /** {@return a codec that encodes a string as UTF-8, and a null result as bytes that are not valid UTF-8} */
    @NullUnmarked
    static Codec<String> utf8() {
        return new Codec<>() {
            private final Bytes nullResult = Bytes.wrap(new byte[] {(byte) 0xff, 'n', 'u', 'l', 'l'});

            @Override
            public Bytes encode(String value) {
                return Bytes.utf8(
                        Objects.requireNonNull(value, "the utf8 codec cannot encode null, so null cannot be proposed"));
            }

            @Override
            public Bytes encodeNull() {
                return nullResult;
            }

            @Override
            public String decode(Bytes bytes) {
                return bytes.equals(nullResult) ? null : bytes.toUtf8();
            }
        };
    }

    /**
     * {@return a codec that passes bytes through unchanged} This codec cannot encode null. If the state machine returns
     * a null result, the caller receives an error.
     */
    static Codec<Bytes> bytes() {
        return new Codec<>() {
            @Override
            public Bytes encode(Bytes value) {
                return Objects.requireNonNull(value, "the bytes codec cannot encode null, so null cannot be proposed");
            }

            @Override
            public Bytes decode(Bytes bytes) {
                return bytes;
            }

            @Override
            public boolean isCheap() {
                return true;
            }
        };
    }
}

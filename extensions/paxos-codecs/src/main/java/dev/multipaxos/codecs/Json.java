package dev.multipaxos.codecs;

import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import java.lang.reflect.Type;
import java.util.function.Consumer;
import org.jspecify.annotations.NullUnmarked;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * Creates thread-safe JSON codecs with Jackson 3. Records and sealed interfaces need no annotations. Fields, map keys
 * and set elements are sorted, so every member writes the same bytes. A codec throws {@link IllegalArgumentException}
 * on invalid input, which includes unknown fields: a member that ignored a part of a command would diverge from the
 * others.
 *
 * <p>A command or query is refused with {@link dev.multipaxos.PaxosException.NotExecuted} if decoding would lose or
 * change its content. In a field of type {@code Object}, a value may arrive in another class: a {@code UUID} as a
 * string, for example. Use {@link Since} to keep a new field or type out of the log until every member knows it.
 *
 * <h2>Format</h2>
 *
 * <ul>
 *   <li>A value is stored as UTF-8 JSON. The property {@code "@type"} has the simple name of the record that implements
 *       a sealed interface. If an enum implements the interface, its constant is written with the name of the enum, as
 *       in {@code ["Switch","ON"]}.
 *   <li>The codec writes an object's fields, and ignores its getters.
 *   <li>Map keys can be strings, boxed primitives, {@code BigInteger}, {@code BigDecimal}, enums, {@code UUID} or
 *       {@code java.time} values such as {@code Instant} and {@code LocalDate}. Another key type must be {@code
 *       Comparable}, and needs a Jackson key serializer and deserializer.
 *   <li>Times are ISO 8601 strings, {@link Bytes} are Base64 strings, and a null result is {@code null}.
 *   <li>Null fields are not written. A command also omits its empty {@code Optional} fields.
 *   <li>The format does not follow the defaults of Jackson 3. For example, an enum is written by its name, a missing
 *       primitive is zero, and the names of a constructor's parameters are ignored. A customizer that changes such a
 *       setting changes the meaning of stored commands.
 * </ul>
 *
 * <h2>Jackson 2</h2>
 *
 * <p>The annotations in {@code com.fasterxml.jackson.annotation} belong to both versions of Jackson. Jackson 3 would
 * ignore those in {@code com.fasterxml.jackson.databind.annotation}, and does not know the {@code JsonNode} of Jackson
 * 2. The methods of this class throw {@link IllegalArgumentException} if the type, or the declared type of one of its
 * parts, depends on them. Any other such class is rejected when a value first contains it. A class is accepted if it
 * also has each annotation of Jackson 3, directly or through a mix-in, or if it has a serializer and a deserializer.
 *
 * <p>The methods also reject three combinations that Jackson 3 treats differently, with a remedy in the message:
 *
 * <ul>
 *   <li>a type id in an {@code EXTERNAL_PROPERTY}, beside {@code @JsonUnwrapped} or in the shape {@code ARRAY};
 *   <li>the shape {@code STRING} on objects with numeric ids from {@code @JsonIdentityInfo};
 *   <li>{@code @JsonAnySetter} in a class with a {@code @JsonCreator}, if it unwraps a field but no parameter.
 * </ul>
 *
 * <p>The methods throw {@link IllegalStateException} if jackson-databind is older than 3.1.4, or jackson-annotations is
 * older than 2.21.
 *
 * <h2>Refused values</h2>
 *
 * <p>The codec decodes each command and query that it has encoded, and compares the copy with the original, field by
 * field.
 *
 * <table>
 *   <caption>Values that a command cannot contain</caption>
 *   <tr><th scope="col">value</th> <th scope="col">what JSON would make of it</th> <th scope="col">what to do</th></tr>
 *   <tr><td>null in a field that has an initializer</td> <td>the initial value</td> <td>Remove the initializer, or use
 *       {@code Optional}</td></tr>
 *   <tr><td>null in an {@code Optional} component of a record</td> <td>{@code Optional.empty()}</td> <td>Pass {@code
 *       Optional.empty()}</td></tr>
 *   <tr><td>a subclass in a field of its parent class</td> <td>the parent class</td> <td>Use a sealed interface, or
 *       <code>&#64;JsonTypeInfo</code></td></tr>
 *   <tr><td>a {@code BigDecimal} such as {@code 19.90} or {@code 12345678901234567.89} in a field of type {@code
 *       Object}, {@code Number} or {@code JsonNode}</td> <td>a {@code Double} with fewer digits</td> <td>Declare a
 *       {@code BigDecimal}</td></tr>
 *   <tr><td>a {@code java.sql.Timestamp} with fractions of a millisecond, or in a field of type {@code Date}</td>
 *       <td>whole milliseconds, or a {@code Date}</td> <td>Use an {@code Instant}</td></tr>
 *   <tr><td>a {@code java.sql.Date}, {@code java.sql.Time} or {@code Calendar} in a field of its own type, unless the
 *       application has a deserializer for it</td> <td>a value that depends on the member's time zone or locale</td>
 *       <td>Use a {@code LocalDate}, {@code LocalTime} or {@code ZonedDateTime}</td></tr>
 *   <tr><td>map keys that differ but sort as equal, such as the decimals {@code 1.0} and {@code 1.00}</td> <td>one
 *       entry</td> <td>Normalize the keys, or use a list</td></tr>
 *   <tr><td>a subtype of a sealed type in a field of type {@code Object}</td> <td>a map that does not name the
 *       subtype</td> <td>Declare the sealed interface</td></tr>
 *   <tr><td>an {@code Iterator} or a {@code BitSet} in a field of type {@code Object}</td> <td>a value without its
 *       elements</td> <td>Use a list</td></tr>
 *   <tr><td>a sorted set or map with a comparator, also in a field of type {@code Set} or {@code Map}</td> <td>a set or
 *       map without the comparator</td> <td>Use a list</td></tr>
 *   <tr><td>enum keys in a field of type {@code ConcurrentMap}, {@code ConcurrentHashMap}, {@code Hashtable} or a
 *       subclass of {@code HashMap}</td> <td>a different order on each member</td> <td>Declare a {@code Map}</td></tr>
 *   <tr><td>elements that contain enums, such as lists of them, in a field of type {@code HashSet}</td> <td>a different
 *       order on each member</td> <td>Declare a {@code Set}</td></tr>
 *   <tr><td>entries in a field of type {@code IdentityHashMap} or {@code WeakHashMap}</td> <td>a different order on
 *       each member</td> <td>Declare a {@code Map}</td></tr>
 *   <tr><td>a map with {@code Bytes} or records as keys</td> <td>an error</td> <td>Use string keys, or a list of
 *       records</td></tr>
 *   <tr><td>a number of more than 1,000 digits, or more than 1,000 levels of nesting</td> <td>an error</td> <td>Use a
 *       string, or a flat structure</td></tr>
 *   <tr><td>a string of more than 20 million characters, or a map key of more than 50,000 bytes</td> <td>an error</td>
 *       <td>Split the value</td></tr>
 * </table>
 *
 * <p>What the table says about enums also applies to arrays, and to other objects that have no {@code hashCode} of
 * their own.
 *
 * <p>A value may arrive as a plain number, string, boolean, list or map if Jackson can convert that back to the
 * original. This happens where the exact type is not declared. In a {@code Map<String, Object>}, {@code 42L} arrives as
 * an {@code Integer}, a {@code UUID} or an {@code Instant} as a string, and a record as a map. A set in a field of type
 * {@code Collection} arrives as a list, sorted by the JSON text of its elements. If Jackson cannot read a class of the
 * application, only the JSON that it writes is compared.
 *
 * <p>The comparison skips fields that are {@code transient} or that Jackson is told to ignore. It accepts another
 * implementation of a list, set or map. It uses {@code equals} only for classes of the JDK and for classes that have
 * their own serializer. It cannot see a comparator or a hash table inside a wrapper such as {@code
 * Collections.unmodifiableMap}.
 *
 * <p>Results are not checked, because their command has already been executed. Declare a set in a result as {@code
 * Set}, so that it is sorted. A codec that wraps a JSON codec must forward {@link Codec#encodeExactly} and {@link
 * Codec#decodeAtVersion}, or commands are not checked either.
 */
public final class Json {
    private Json() {}

    /** {@return a codec for a class, record or sealed interface} */
    @NullUnmarked
    public static <T> Codec<T> codec(Class<T> type) {
        return codec(type, mapper -> {});
    }

    /** {@return a codec for a generic type} */
    @NullUnmarked
    public static <T> Codec<T> codec(TypeReference<T> type) {
        return codec(type, mapper -> {});
    }

    /** {@return a codec with a customized Jackson mapper} The customizer can add a module, for example. */
    @NullUnmarked
    public static <T> Codec<T> codec(Class<T> type, Consumer<JsonMapper.Builder> customizer) {
        return codec(type, customizer, limits -> {});
    }

    /** {@return a codec for a generic type, with a customized Jackson mapper} */
    @NullUnmarked
    public static <T> Codec<T> codec(TypeReference<T> type, Consumer<JsonMapper.Builder> customizer) {
        return codec(type, customizer, limits -> {});
    }

    /**
     * {@return a codec with a customized Jackson mapper and other limits} The last argument receives the codec's limits
     * on nesting and on the lengths of numbers, strings and names. The limit on nesting also applies to encoding. Every
     * member and client needs the same limits, and they must admit every stored command.
     */
    @NullUnmarked
    public static <T> Codec<T> codec(
            Class<T> type, Consumer<JsonMapper.Builder> customizer, Consumer<StreamReadConstraints.Builder> limits) {
        return create(type, customizer, limits);
    }

    /** {@return a codec for a generic type, with the settings of {@link #codec(Class, Consumer, Consumer)}} */
    @NullUnmarked
    public static <T> Codec<T> codec(
            TypeReference<T> type,
            Consumer<JsonMapper.Builder> customizer,
            Consumer<StreamReadConstraints.Builder> limits) {
        return create(type.getType(), customizer, limits);
    }

    private static <T> Codec<T> create(
            Type type, Consumer<JsonMapper.Builder> customizer, Consumer<StreamReadConstraints.Builder> limits) {
        JacksonVersions.check();
        StoredFormat.Mapping mapping = StoredFormat.mapping(customizer, limits);
        JsonMapper mapper = mapping.mapper();
        new Jackson2Check(mapper).checkReachable(mapper.constructType(type));
        return new JsonCodec<>(type, mapper, mapping.commandLocale());
    }
}

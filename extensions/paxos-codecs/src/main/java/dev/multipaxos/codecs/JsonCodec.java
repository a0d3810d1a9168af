package dev.multipaxos.codecs;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import java.lang.reflect.Type;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.module.SimpleModule;

/**
 * The codec that {@link Json} creates. Thread-safe.
 *
 * <p>The behaviour of {@link #encode} and {@link #decode} is part of the stored format: logged commands must decode as
 * they always did, and members compare the bytes of their results. All checks therefore happen before a command enters
 * the log (decision 0076).
 */
final class JsonCodec<T> implements Codec<T> {
    private final String name;
    private final JavaType type;
    private final ObjectMapper mapper;
    private final ObjectReader reader;
    private final Locale commandLocale;
    private final ObjectReader commandReader;
    private final ObjectWriter writer;
    private final ClassFields classFields;
    private final Map<Integer, ObjectReader> readersByVersion = new ConcurrentHashMap<>();
    private volatile @Nullable ObjectWriter commandWriter; // A codec for results never creates this writer.

    JsonCodec(Type type, ObjectMapper mapper, Locale commandLocale) {
        this.name = type.getTypeName();
        this.type = mapper.constructType(type);
        this.mapper = mapper;
        this.reader = mapper.readerFor(this.type);
        this.commandLocale = commandLocale;
        this.commandReader = hasCommandLocale()
                ? reader
                : mapper.rebuild().defaultLocale(commandLocale).build().readerFor(this.type);
        this.writer = mapper.writerFor(this.type);
        this.classFields = new ClassFields(mapper);
    }

    private boolean hasCommandLocale() {
        return mapper.deserializationConfig().getLocale().equals(commandLocale);
    }

    @Override
    public Bytes encode(T value) {
        Objects.requireNonNull(value, "null cannot be proposed");
        try {
            return Bytes.wrap(writer.writeValueAsBytes(value));
        } catch (RuntimeException e) { // Jackson wraps only the exceptions that occur inside an object.
            throw new IllegalArgumentException("cannot encode " + name + " as JSON: " + e.getMessage(), e);
        }
    }

    @Override
    public Bytes encodeExactly(T value) {
        Objects.requireNonNull(value, "null cannot be proposed");
        Bytes reduced = withoutUnusedFields(value);
        if (reduced != null && problem(value, reduced) == null) {
            return reduced;
        }
        Bytes json;
        // A custom deserializer or a required property may need the omitted fields.
        try {
            json = encode(value);
        } catch (IllegalArgumentException e) {
            String keys = MapKeyDiagnosis.ofEncoding(value.getClass().getSimpleName(), e);
            throw keys == null ? e : new PaxosException.NotExecuted(keys);
        }
        String problem = problem(value, json);
        if (problem == null && reduced != null && json.length() < reduced.length()) {
            problem = value.getClass().getSimpleName()
                    + " has a part that can be read only once, such as an Iterator. Put its elements into a list";
        }
        if (problem != null) {
            throw new PaxosException.NotExecuted(
                    dependsOnLocale(value, json)
                            ? value.getClass().getSimpleName() + " is encoded with this JVM's default locale, which"
                                    + " other members may not have. Name the locale in its @JsonFormat"
                            : problem);
        }
        return json;
    }

    /** {@return whether the JSON represents the value with the default locale, but not with that of commands} */
    private boolean dependsOnLocale(T value, Bytes json) {
        return !hasCommandLocale() && represents(value, json, reader) && !represents(value, json, commandReader);
    }

    private boolean represents(T value, Bytes json, ObjectReader with) {
        try {
            return new ValueComparison(mapper, classFields).compare(value, read(with, json)) == null;
        } catch (RuntimeException | StackOverflowError e) {
            return false; // The caller reports the problem that the first comparison has found.
        }
    }

    /** {@return the JSON; null if it cannot be written, in which case {@link #encode} reports any error} */
    private @Nullable Bytes withoutUnusedFields(T value) {
        ObjectWriter omitting = commandWriter;
        if (omitting == null) {
            omitting = mapper.rebuild()
                    .addModule(new SimpleModule("multipaxos-unused")
                            .setSerializerModifier(new UnusedFieldOmitter(mapper, classFields)))
                    .build()
                    .writerFor(type);
            commandWriter = omitting;
        }
        try {
            return Bytes.wrap(omitting.writeValueAsBytes(value));
        } catch (UnusedFieldOmitter.VaryingDefaultException e) {
            throw new PaxosException.NotExecuted(e.getOriginalMessage());
        } catch (RuntimeException e) {
            return null;
        }
    }

    /** {@return why the JSON does not represent the value; null if it does} */
    private @Nullable String problem(T value, Bytes json) {
        String root = value.getClass().getSimpleName();
        try {
            Difference difference = new ValueComparison(mapper, classFields)
                    .compare(value, read(checkingReader(Integer.MAX_VALUE), json));
            return difference == null ? null : root + difference;
        } catch (LocalSettingsCheck.LocalValueException e) {
            return e.getOriginalMessage();
        } catch (RuntimeException | StackOverflowError e) {
            String keys = MapKeyDiagnosis.ofDecoding(e, mapper, type, json);
            return keys != null ? keys : "the JSON of " + root + " cannot be decoded: " + e;
        }
    }

    @Override
    public Bytes encodeNull() {
        return Bytes.utf8("null");
    }

    @Override
    public T decode(Bytes bytes) {
        try {
            return read(reader, bytes);
        } catch (RuntimeException e) {
            throw undecodable(e);
        }
    }

    @Override
    public T decodeExactly(Bytes bytes) {
        try {
            return read(commandReader, bytes);
        } catch (RuntimeException e) {
            throw undecodable(e);
        }
    }

    @Override
    public T decodeAtVersion(Bytes bytes, int version) {
        ObjectReader restricted = checkingReader(version);
        try {
            return read(restricted, bytes);
        } catch (VersionModule.TooNewException e) {
            throw new PaxosException.NotExecuted(e.getOriginalMessage());
        } catch (LocalSettingsCheck.LocalValueException e) {
            throw new IllegalArgumentException(e.getOriginalMessage(), e);
        } catch (RuntimeException e) {
            throw undecodable(e);
        }
    }

    /** {@return a reader that rejects what must not enter the log at a version} */
    private ObjectReader checkingReader(int version) {
        ObjectReader restricted = readersByVersion.get(version);
        if (restricted == null) {
            restricted = mapper.rebuild()
                    .defaultLocale(commandLocale)
                    .addModule(new VersionModule(version))
                    .addModule(new SimpleModule("multipaxos-local").setDeserializerModifier(new LocalSettingsCheck()))
                    .build()
                    .readerFor(type);
            readersByVersion.put(version, restricted);
        }
        return restricted;
    }

    private T read(ObjectReader with, Bytes json) {
        return with.readValue(json.array(), json.offset(), json.length());
    }

    private IllegalArgumentException undecodable(RuntimeException cause) {
        return new IllegalArgumentException("cannot decode " + name + " from JSON: " + cause.getMessage(), cause);
    }
}

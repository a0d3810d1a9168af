package dev.multipaxos.codecs;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import dev.multipaxos.bytes.Bytes;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.StreamWriteConstraints;
import tools.jackson.core.StreamWriteFeature;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.core.util.JsonRecyclerPools;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DatabindContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.SerializerFactoryConfig;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsontype.PolymorphicTypeValidator;
import tools.jackson.databind.module.SimpleAbstractTypeResolver;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.BeanSerializerFactory;
import tools.jackson.databind.ser.SerializerFactory;
import tools.jackson.databind.util.StdDateFormat;

/**
 * Builds the mapper that defines the JSON of commands and results. That JSON is in logs and backups, so it must not
 * follow Jackson's defaults when they change. It is the JSON of Jackson 2.22, as {@code GoldenValuesTest} checks.
 */
final class StoredFormat {
    private static final int DEPTH_MAX = 1_000;
    private static final int NUMBER_CHARS_MAX = 1_000;
    private static final int NAME_BYTES_MAX = 50_000;
    private static final int STRING_CHARS_MAX = 20_000_000;

    private StoredFormat() {}

    /**
     * The format of one codec.
     *
     * @param mapper uses the JVM's default locale unless the application has chosen one, as stored commands require
     * @param commandLocale the locale with which every member decodes new commands
     */
    record Mapping(JsonMapper mapper, Locale commandLocale) {}

    @SuppressWarnings("ReferenceEquality") // The customizer may choose an equal locale.
    static Mapping mapping(Consumer<JsonMapper.Builder> customizer, Consumer<StreamReadConstraints.Builder> limits) {
        JsonMapper.Builder builder = withDefaultsOfJackson2(limits)
                .annotationIntrospector(new FormatIntrospector())
                .addMixIn(Bytes.class, BytesMixIn.class)
                .changeDefaultVisibility(visibility -> visibility
                        .withGetterVisibility(Visibility.NONE)
                        .withIsGetterVisibility(Visibility.NONE)
                        .withFieldVisibility(Visibility.ANY))
                // Omit null fields. Older members reject unknown fields. They can decode a value only if its newly
                // added fields are null, and therefore omitted.
                .changeDefaultPropertyInclusion(
                        unused -> JsonInclude.Value.construct(JsonInclude.Include.NON_NULL, JsonInclude.Include.ALWAYS))
                .enable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
                .disable(MapperFeature.SORT_CREATOR_PROPERTIES_FIRST)
                // The JDK specifies its digits since Java 19. Those of Jackson's own writer vary with its version.
                .disable(StreamWriteFeature.USE_FAST_DOUBLE_WRITER)
                .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
                .enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
                .disable(
                        DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS,
                        DateTimeFeature.WRITE_DURATIONS_AS_TIMESTAMPS,
                        DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
                .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT);
        Locale local = builder.baseSettings().getLocale();
        Locale unchosen = (Locale) Locale.US.clone();
        customizer.accept(builder.defaultLocale(unchosen));
        Locale commandLocale = builder.baseSettings().getLocale();
        builder.defaultLocale(commandLocale == unchosen ? local : commandLocale);
        AtomicReference<JsonMapper> built = new AtomicReference<>();
        builder.addModule(new FinalModule(() -> Objects.requireNonNull(built.get())));
        JsonMapper mapper = builder.build();
        built.set(mapper);
        return new Mapping(mapper, commandLocale);
    }

    /** {@return a mapper without the codec's and the application's settings, and without limits} */
    static JsonMapper plainMapper() {
        return withDefaultsOfJackson2(limits -> limits.maxNestingDepth(Integer.MAX_VALUE)
                        .maxNumberLength(Integer.MAX_VALUE)
                        .maxNameLength(Integer.MAX_VALUE)
                        .maxStringLength(Integer.MAX_VALUE))
                .build();
    }

    private static JsonMapper.Builder withDefaultsOfJackson2(Consumer<StreamReadConstraints.Builder> limits) {
        // Lower limits would reject stored commands. Higher limits would admit commands that stop older members.
        StreamReadConstraints.Builder defaults = StreamReadConstraints.builder()
                .maxNestingDepth(DEPTH_MAX)
                .maxNumberLength(NUMBER_CHARS_MAX)
                .maxNameLength(NAME_BYTES_MAX)
                .maxStringLength(STRING_CHARS_MAX);
        limits.accept(defaults);
        StreamReadConstraints reading = defaults.build();
        JsonFactory factory = JsonFactory.builder()
                // Jackson's default pool is shared, and takes a sixth of the time for a small value.
                .recyclerPool(JsonRecyclerPools.threadLocalPool())
                .streamReadConstraints(reading)
                .streamWriteConstraints(StreamWriteConstraints.builder()
                        .maxNestingDepth(reading.getMaxNestingDepth())
                        .build())
                .build();
        // The first call covers only some of the differences.
        JsonMapper.Builder builder = JsonMapper.builder(factory)
                .configureForJackson2()
                .disable(JsonWriteFeature.COMBINE_UNICODE_SURROGATES_IN_UTF8)
                .disable(StreamReadFeature.USE_FAST_DOUBLE_PARSER, StreamReadFeature.USE_FAST_BIG_NUMBER_PARSER)
                .disable(MapperFeature.ALLOW_VOID_VALUED_PROPERTIES, MapperFeature.FIX_FIELD_NAME_UPPER_CASE_PREFIX)
                .disable(DeserializationFeature.IGNORE_ABSTRACT_TYPES_FOR_DEDUCTION)
                .enable(SerializationFeature.FAIL_ON_ORDER_MAP_BY_INCOMPARABLE_KEY)
                .defaultDateFormat(new StdDateFormat().withZeroOffsetAsZ(false))
                .changeDefaultVisibility(visibility -> visibility
                        .withCreatorVisibility(Visibility.ANY)
                        .withScalarConstructorVisibility(Visibility.ANY))
                .serializerFactory(new OneSerializerPerType(null))
                .accessorNaming(new AccessorNames())
                .polymorphicTypeValidator(new AnyBaseType())
                .addModules(new JdkTypesModule(), new EnumOrdinalsModule())
                .addModule(new SimpleModule("multipaxos-unwrapped").setDeserializerModifier(new UnwrappedModifier()))
                .addModule(new SimpleModule("multipaxos-arrays").setDeserializerModifier(new ArrayShapeModifier()));
        for (MapperFeature feature : MapperFeature.values()) {
            if (feature.name().equals("EXTERNAL_TYPE_ID_ALWAYS_VISIBLE")) { // Jackson 3.1 has only this behaviour.
                builder.enable(feature);
            }
        }
        return builder;
    }

    /**
     * Reuses the serializer of a type for a field that has a format. Jackson would create another one without
     * initializing it, and that one omits the {@code "@type"} and the converters of its own fields.
     */
    private static final class OneSerializerPerType extends BeanSerializerFactory {
        private static final long serialVersionUID = 1;

        OneSerializerPerType(@Nullable SerializerFactoryConfig config) {
            super(config);
        }

        @Override
        public SerializerFactory withConfig(SerializerFactoryConfig config) {
            return new OneSerializerPerType(config);
        }

        @Override
        public ValueSerializer<Object> createSerializer(
                SerializationContext context,
                JavaType type,
                BeanDescription.Supplier bean,
                JsonFormat.@Nullable Value formatOfField) {
            return formatOfField == null
                    ? super.createSerializer(context, type, bean, null)
                    : context.findValueSerializer(type);
        }
    }

    /** Lets an application ask for class names in a field of type {@code Object}, as its stored commands may do. */
    private static final class AnyBaseType extends PolymorphicTypeValidator.Base {
        private static final long serialVersionUID = 1;

        @Override
        public Validity validateBaseType(DatabindContext context, JavaType type) {
            return Validity.INDETERMINATE;
        }

        @Override
        public Validity validateSubClassName(DatabindContext context, JavaType type, String name) {
            return Validity.ALLOWED;
        }

        @Override
        public Validity validateSubType(DatabindContext context, JavaType type, JavaType subtype) {
            return Validity.ALLOWED;
        }
    }

    /** Comes after the application's modules, and so takes precedence over them. */
    private static final class FinalModule extends SimpleModule {
        private static final long serialVersionUID = 1;

        private final transient Supplier<ObjectMapper> mapper;

        FinalModule(Supplier<ObjectMapper> mapper) {
            super("multipaxos-final");
            this.mapper = mapper;
        }

        @Override
        public void setupModule(SetupContext context) {
            // The iteration order of a HashSet can depend on identity hash codes, which differ between members.
            context.addAbstractTypeResolver(
                    new SimpleAbstractTypeResolver().addMapping(Set.class, LinkedHashSet.class));
            context.addAbstractTypeResolver(new HashOrderResolver());
            context.addSerializerModifier(new SetSorter(mapper));
            context.addSerializerModifier(new Jackson2Check.OnWriting(mapper));
            context.addDeserializerModifier(new Jackson2Check.OnReading(mapper));
        }
    }
}

package dev.multipaxos.codecs;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import java.lang.annotation.Annotation;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.ZonedDateTime;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DatabindContext;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.AnnotatedParameter;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;
import tools.jackson.databind.jsontype.NamedType;
import tools.jackson.databind.jsontype.PolymorphicTypeValidator;
import tools.jackson.databind.jsontype.TypeIdResolver;
import tools.jackson.databind.jsontype.impl.StdTypeResolverBuilder;
import tools.jackson.databind.type.ResolvedRecursiveType;
import tools.jackson.databind.util.BeanUtil;
import tools.jackson.databind.util.NameTransformer;

/**
 * Identifies each implementation of a sealed interface by its simple name, unless annotations say otherwise, and keeps
 * the meaning of annotations that {@link StoredFormat} requires.
 *
 * <p>This class also guards the three places at which Jackson uses additions of jackson-annotations 2.22, because
 * Spring Boot 3.5 selects version 2.21 (see {@link JacksonVersions}).
 */
final class FormatIntrospector extends JacksonAnnotationIntrospector {
    private static final long serialVersionUID = 1;

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "@type")
    private interface SealedDefaults {}

    private static final JsonTypeInfo.Value SEALED =
            JsonTypeInfo.Value.from(SealedDefaults.class.getAnnotation(JsonTypeInfo.class));

    private static final Set<Class<?>> SHAPELESS_TIMES =
            Set.of(Duration.class, LocalTime.class, LocalDateTime.class, OffsetTime.class);
    private static final Set<Class<?>> INSTANTS = Set.of(Instant.class, OffsetDateTime.class, ZonedDateTime.class);

    @Override
    public JsonTypeInfo.@Nullable Value findPolymorphicTypeInfo(MapperConfig<?> config, Annotated element) {
        if (isPlainSealedInterface(element)) {
            return SEALED;
        }
        JsonTypeInfo.Value settings = super.findPolymorphicTypeInfo(config, element);
        if (settings != null && settings.getIdType() == JsonTypeInfo.Id.NONE && element instanceof AnnotatedMember) {
            // The elements of a container keep their type, as with Jackson 2.
            return valueType(element).getContentType() == null ? settings : null;
        }
        // Only a field can have an external type. Jackson applies this rule only to its own builder.
        return settings != null
                        && element instanceof AnnotatedClass
                        && settings.getInclusionType() == JsonTypeInfo.As.EXTERNAL_PROPERTY
                ? settings.withInclusionType(JsonTypeInfo.As.PROPERTY)
                : settings;
    }

    @Override
    public @Nullable Object findTypeResolverBuilder(MapperConfig<?> config, Annotated element) {
        Object custom = super.findTypeResolverBuilder(config, element);
        JsonTypeInfo.Value settings = findPolymorphicTypeInfo(config, element);
        return custom != null || settings == null || settings.getIdType() == JsonTypeInfo.Id.NONE
                ? custom
                : new TypeIdBuilder();
    }

    /** Unlike Jackson's builder, this one resolves the names of classes relative to the declared type. */
    private static final class TypeIdBuilder extends StdTypeResolverBuilder {
        @Override
        public StdTypeResolverBuilder withSettings(JsonTypeInfo.Value settings) {
            if (JacksonVersions.hasAnnotations22()) {
                return super.withSettings(settings);
            }
            _idType = settings.getIdType();
            _includeAs = settings.getInclusionType();
            _typeProperty = _propName(settings.getPropertyName(), _idType);
            _defaultImpl = settings.getDefaultImpl();
            _typeIdVisible = settings.getIdVisible();
            _requireTypeIdForSubtypes = settings.getRequireTypeIdForSubtypes();
            return this;
        }

        @Override
        protected TypeIdResolver idResolver(
                DatabindContext context,
                JavaType baseType,
                PolymorphicTypeValidator validator,
                Collection<NamedType> subtypes,
                boolean forWriting,
                boolean forReading) {
            TypeIdResolver ids = super.idResolver(context, baseType, validator, subtypes, forWriting, forReading);
            boolean usesClassNames = _idType == JsonTypeInfo.Id.CLASS || _idType == JsonTypeInfo.Id.MINIMAL_CLASS;
            return usesClassNames && _customIdResolver == null ? new TreeClassNames(ids, baseType) : ids;
        }

        @Override
        public StdTypeResolverBuilder withDefaultImpl(Class<?> defaultImpl) {
            _defaultImpl = defaultImpl; // Each builder is used once.
            return this;
        }
    }

    /** Keeps the units of times. For this shape, Jackson 3 would write and read milliseconds in more cases. */
    @Override
    public JsonFormat.@Nullable Value findFormat(MapperConfig<?> config, Annotated element) {
        JsonFormat.Value format = super.findFormat(config, element);
        if (format == null || format.getShape() != JsonFormat.Shape.NUMBER_INT) {
            return format;
        }
        JavaType type = innermost(valueType(element));
        boolean isAffected = SHAPELESS_TIMES.contains(type.getRawClass())
                || (config instanceof DeserializationConfig && INSTANTS.contains(type.getRawClass()));
        return isAffected ? format.withShape(JsonFormat.Shape.NUMBER) : format;
    }

    /** Omits an empty value, such as empty {@code Bytes}, from a record too. Jackson 3 does so only for a class. */
    @Override
    public JsonInclude.Value findPropertyInclusion(MapperConfig<?> config, Annotated element) {
        JsonInclude.Value inclusion = super.findPropertyInclusion(config, element);
        return inclusion.getValueInclusion() == JsonInclude.Include.NON_DEFAULT
                        && element instanceof AnnotatedMember member
                        && member.getDeclaringClass().isRecord()
                        && BeanUtil.propertyDefaultValue(config, valueType(member)) == null
                ? inclusion.withValueInclusion(JsonInclude.Include.NON_EMPTY)
                : inclusion;
    }

    /** Uses {@code @ConstructorProperties}, which Jackson before 3.3 ignores unless it detects all parameter names. */
    @Override
    public @Nullable String findImplicitPropertyName(MapperConfig<?> config, AnnotatedMember member) {
        String name = super.findImplicitPropertyName(config, member);
        if (name != null || !(member instanceof AnnotatedParameter parameter)) {
            return name;
        }
        return parameter
                .getOwner()
                .annotations()
                .filter(annotation -> annotation.annotationType().getName().equals("java.beans.ConstructorProperties"))
                .flatMap(annotation -> Stream.of(namesIn(annotation)).skip(parameter.getIndex()))
                .findFirst()
                .orElse(null);
    }

    /** Uses reflection, because the annotation belongs to the optional module {@code java.desktop}. */
    private static String[] namesIn(Annotation constructorProperties) {
        try {
            return (String[])
                    constructorProperties.annotationType().getMethod("value").invoke(constructorProperties);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot read " + constructorProperties, e);
        }
    }

    @Override
    public @Nullable NameTransformer findUnwrappingNameTransformer(MapperConfig<?> config, AnnotatedMember member) {
        NameTransformer names = super.findUnwrappingNameTransformer(config, member);
        boolean isRead = config instanceof DeserializationConfig || member instanceof AnnotatedParameter;
        return names != null && isRead && UnwrappedTypes.isReadWhole(config, member, valueType(member)) ? null : names;
    }

    private static JavaType valueType(Annotated element) {
        return element instanceof AnnotatedMethod setter && setter.getParameterCount() == 1
                ? setter.getParameterType(0)
                : element.getType();
    }

    /** {@return the type of the values inside any containers} A format on a container applies to those values. */
    static JavaType innermost(JavaType declared) {
        JavaType type = declared;
        while (type.getContentType() != null && !(type instanceof ResolvedRecursiveType)) {
            type = type.getContentType();
        }
        return type;
    }

    @Override
    public @Nullable Class<?> findApplyView(MapperConfig<?> config, Annotated element) {
        return JacksonVersions.hasAnnotations22() ? super.findApplyView(config, element) : null;
    }

    @Override
    public String @Nullable [] findSerializationPropertyOrder(MapperConfig<?> config, AnnotatedClass type) {
        return JacksonVersions.hasAnnotations22() || type.hasAnnotation(JsonPropertyOrder.class)
                ? super.findSerializationPropertyOrder(config, type)
                : null;
    }

    /** Ignores the permitted subclasses of other sealed types, which members with Jackson 2 could not decode. */
    @Override
    public @Nullable List<NamedType> findSubtypes(MapperConfig<?> config, Annotated type) {
        if (!isPlainSealedInterface(type)) {
            return type.hasAnnotation(JsonSubTypes.class) ? super.findSubtypes(config, type) : null;
        }
        Map<String, NamedType> subtypes = new TreeMap<>();
        collect(type.getRawType(), subtypes);
        return List.copyOf(subtypes.values());
    }

    private static boolean isPlainSealedInterface(Annotated type) {
        return type instanceof AnnotatedClass
                && isSealedInterface(type.getRawType())
                && !type.hasAnnotation(JsonTypeInfo.class);
    }

    private static boolean isSealedInterface(Class<?> type) {
        return type.isInterface() && type.isSealed();
    }

    private static void collect(Class<?> type, Map<String, NamedType> subtypes) {
        if (isSealedInterface(type)) {
            for (Class<?> permitted : type.getPermittedSubclasses()) {
                collect(permitted, subtypes);
            }
            return;
        }
        JsonTypeName annotation = type.getAnnotation(JsonTypeName.class);
        String name = annotation == null ? type.getSimpleName() : annotation.value();
        NamedType other = subtypes.put(name, new NamedType(type, name));
        if (other != null && other.getType() != type) {
            throw new IllegalArgumentException(
                    type.getName() + " and " + other.getType().getName()
                            + " have the same JSON name; give the newer type another name with @JsonTypeName");
        }
    }
}

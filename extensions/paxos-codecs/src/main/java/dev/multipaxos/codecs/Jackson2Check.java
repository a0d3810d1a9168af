package dev.multipaxos.codecs;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.introspect.ClassIntrospector;
import tools.jackson.databind.jsontype.NamedType;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.std.ToStringSerializer;
import tools.jackson.databind.type.CollectionType;
import tools.jackson.databind.type.MapType;

/**
 * Rejects the classes in which {@link Jackson2Usage} or {@link AnnotationConflicts} finds a problem. The declared types
 * are checked when the codec is created, so that a member does not start. Other classes, such as those in a field of
 * type {@code Object}, are checked when they first occur. An instance is used for one check, by one thread.
 */
final class Jackson2Check {
    private final ObjectMapper mapper;
    private final SerializationConfig config;
    private final AnnotationIntrospector annotations;
    private final ClassIntrospector classes;
    private final Set<Class<?>> visited = new HashSet<>();

    Jackson2Check(ObjectMapper mapper) {
        this.mapper = mapper;
        this.config = mapper.serializationConfig();
        this.annotations = config.getAnnotationIntrospector();
        this.classes = config.classIntrospectorInstance().forOperation(config);
    }

    /** Checks a type, and the types of its fields, elements and subtypes. */
    void checkReachable(JavaType type) {
        String problem = findProblem(type);
        if (problem != null) {
            throw new IllegalArgumentException(problem);
        }
    }

    private @Nullable String findProblem(JavaType type) {
        List<JavaType> parts = new ArrayList<>(type.getBindings().getTypeParameters());
        String problem = null;
        if (type.isArrayType()) {
            parts.add(type.getContentType());
        } else if (!ClassFields.isFromJdk(type.getRawClass()) && visited.add(type.getRawClass())) {
            AnnotatedClass annotated = classes.introspectClassAnnotations(type);
            problem = findInClass(mapper, annotated);
            addParts(type, annotated, parts);
        }
        for (int i = 0; problem == null && i < parts.size(); i++) {
            problem = findProblem(parts.get(i));
        }
        return problem == null || hasOwnHandlers(type) ? null : problem;
    }

    private static @Nullable String findInClass(ObjectMapper mapper, AnnotatedClass annotated) {
        String problem = Jackson2Usage.find(mapper.serializationConfig(), annotated);
        return problem != null || annotated.getType() == null
                ? problem
                : new AnnotationConflicts(mapper).find(annotated.getType());
    }

    private void addParts(JavaType type, AnnotatedClass annotated, List<JavaType> parts) {
        try {
            addSubtypes(annotated, parts);
            if (type.isContainerType()) {
                parts.add(type.getContentType());
                if (type.isMapLikeType()) {
                    parts.add(type.getKeyType());
                }
            } else if (!type.isEnumType() && !namesSerializer(annotated)) {
                addProperties(classes.introspectForSerialization(type, annotated), parts);
            }
            Class<?> builder = annotations.findPOJOBuilder(config, annotated);
            if (builder != null) {
                parts.add(mapper.constructType(builder));
            }
        } catch (IllegalArgumentException | JacksonException invalid) {
            // Jackson reports an invalid class if a value uses it, and the other commands still work.
        }
    }

    private void addProperties(BeanDescription bean, List<JavaType> parts) {
        AnnotatedMember value = bean.findJsonValueAccessor();
        if (value != null) {
            parts.add(value.getType());
            return;
        }
        var ignored = config.getDefaultPropertyIgnorals(bean.getBeanClass(), bean.getClassInfo());
        for (BeanPropertyDefinition property : bean.findProperties()) {
            AnnotatedMember member = property.getAccessor();
            boolean isIgnored =
                    ignored != null && ignored.findIgnoredForSerialization().contains(property.getName());
            if (member != null && !isIgnored && !namesSerializer(member)) {
                parts.add(member.getType());
                addSubtypes(member, parts);
            }
        }
    }

    private void addSubtypes(Annotated element, List<JavaType> parts) {
        List<NamedType> subtypes = annotations.findSubtypes(config, element);
        if (subtypes != null) {
            subtypes.forEach(subtype -> parts.add(mapper.constructType(subtype.getType())));
        }
    }

    private boolean namesSerializer(Annotated element) {
        return annotations.findSerializer(config, element) != null
                || annotations.findContentSerializer(config, element) != null
                || annotations.findSerializationConverter(config, element) != null;
    }

    /** {@return whether the application writes and reads a type itself, so that its annotations do not matter} */
    private boolean hasOwnHandlers(JavaType type) {
        try {
            return isOwn(mapper._serializationContext().findValueSerializer(type))
                    && isOwn(mapper._deserializationContext().findNonContextualValueDeserializer(type));
        } catch (IllegalArgumentException | JacksonException rejected) {
            return false;
        }
    }

    private static boolean isOwn(Object handler) {
        Class<?> type = handler.getClass();
        return type == ToStringSerializer.class
                || (!type.getName().startsWith("tools.jackson.databind.")
                        && type.getNestHost() != EnumOrdinalsModule.class
                        && type.getNestHost() != ArrayShapeModifier.class);
    }

    private static <H> H check(Supplier<ObjectMapper> mapper, BeanDescription.Supplier bean, H handler) {
        if (!ClassFields.isFromJdk(bean.getBeanClass()) && !isOwn(handler)) {
            String problem = findInClass(mapper.get(), bean.getClassInfo());
            if (problem != null) {
                throw new IllegalArgumentException(problem);
            }
        }
        return handler;
    }

    /** Checks each class before its first value is written. */
    static final class OnWriting extends ValueSerializerModifier {
        private static final long serialVersionUID = 1;

        private final transient Supplier<ObjectMapper> mapper;

        OnWriting(Supplier<ObjectMapper> mapper) {
            this.mapper = mapper;
        }

        @Override
        public ValueSerializer<?> modifySerializer(
                SerializationConfig config, BeanDescription.Supplier bean, ValueSerializer<?> serializer) {
            return check(mapper, bean, serializer);
        }

        @Override
        public ValueSerializer<?> modifyCollectionSerializer(
                SerializationConfig config,
                CollectionType type,
                BeanDescription.Supplier bean,
                ValueSerializer<?> serializer) {
            return check(mapper, bean, serializer);
        }

        @Override
        public ValueSerializer<?> modifyMapSerializer(
                SerializationConfig config,
                MapType type,
                BeanDescription.Supplier bean,
                ValueSerializer<?> serializer) {
            return check(mapper, bean, serializer);
        }

        @Override
        public ValueSerializer<?> modifyKeySerializer(
                SerializationConfig config,
                JavaType type,
                BeanDescription.Supplier bean,
                ValueSerializer<?> serializer) {
            return check(mapper, bean, serializer);
        }
    }

    /** Checks each class before its first value is read. */
    static final class OnReading extends ValueDeserializerModifier {
        private static final long serialVersionUID = 1;

        private final transient Supplier<ObjectMapper> mapper;

        OnReading(Supplier<ObjectMapper> mapper) {
            this.mapper = mapper;
        }

        @Override
        public ValueDeserializer<?> modifyDeserializer(
                DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> deserializer) {
            return check(mapper, bean, deserializer);
        }

        @Override
        public ValueDeserializer<?> modifyEnumDeserializer(
                DeserializationConfig config,
                JavaType type,
                BeanDescription.Supplier bean,
                ValueDeserializer<?> deserializer) {
            return check(mapper, bean, deserializer);
        }
    }
}

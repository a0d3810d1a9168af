package dev.multipaxos.codecs;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.ObjectIdGenerators;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedParameter;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.introspect.ClassIntrospector;
import tools.jackson.databind.introspect.ObjectIdInfo;

/** Finds the combinations of annotations that Jackson 3 cannot write or read as Jackson 2 does. */
final class AnnotationConflicts {
    private final MapperConfig<?> config;
    private final AnnotationIntrospector annotations;
    private final ClassIntrospector classes;

    AnnotationConflicts(ObjectMapper mapper) {
        this.config = mapper.deserializationConfig();
        this.annotations = config.getAnnotationIntrospector();
        this.classes = config.classIntrospectorInstance().forOperation(config);
    }

    /** {@return the problem and its remedy; null if the class has none} */
    @Nullable
    String find(JavaType type) {
        BeanDescription bean = describe(type);
        if (bean == null) {
            return null;
        }
        String name = type.getRawClass().getName();
        List<AnnotatedMember> unwrapped = members(bean)
                .filter(member -> annotations.findUnwrappingNameTransformer(config, member) != null)
                .toList();
        if (hasExternalId(bean) && (!unwrapped.isEmpty() || hasShape(bean.getClassInfo(), JsonFormat.Shape.ARRAY))) {
            return externalId(name, unwrapped.isEmpty() ? "the shape ARRAY" : "@JsonUnwrapped");
        }
        // Jackson 2 stops calling the setter when it has read the last parameter of the constructor.
        if (!unwrapped.isEmpty()
                && unwrapped.stream().noneMatch(AnnotatedParameter.class::isInstance)
                && members(bean).anyMatch(AnnotatedParameter.class::isInstance)
                && bean.findAnySetterAccessor() != null) {
            return problem(
                    name,
                    "@JsonAnySetter with a @JsonCreator and a field with @JsonUnwrapped",
                    "Make that field a parameter of the creator. The setter then also receives the fields that follow"
                            + " the creator's in the JSON");
        }
        return bean.findProperties().stream()
                .map(property -> findInField(name + "." + property.getInternalName(), property))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    private @Nullable String findInField(String place, BeanPropertyDefinition property) {
        AnnotatedMember member = property.getPrimaryMember();
        if (member == null || annotations.findSerializer(config, member) != null) {
            return null;
        }
        boolean isArray = hasShape(member, JsonFormat.Shape.ARRAY);
        if (!isArray && !hasShape(member, JsonFormat.Shape.STRING)) {
            return null;
        }
        JavaType type = FormatIntrospector.innermost(property.getPrimaryType());
        BeanDescription value = describe(type);
        if (value == null) {
            return null;
        } else if (isArray) {
            return hasExternalId(value) ? externalId(place, "the shape ARRAY") : null;
        }
        ObjectIdInfo ids = annotations.findObjectIdInfo(config, member);
        return hasNumericId(value, ids != null ? ids : value.getObjectIdInfo())
                ? problem(
                        place,
                        "the shape STRING with the numeric ids of @JsonIdentityInfo",
                        "Remove the shape. The stored ids remain readable, and new ids are written as numbers")
                : null;
    }

    private @Nullable BeanDescription describe(JavaType type) {
        if (ClassFields.isFromJdk(type.getRawClass()) || type.isContainerType() || type.isEnumType()) {
            return null;
        }
        try {
            BeanDescription bean = classes.introspectForDeserialization(type, classes.introspectClassAnnotations(type));
            bean.findProperties();
            return bean;
        } catch (IllegalArgumentException | JacksonException invalid) {
            return null; // Jackson reports an invalid class if a value uses it.
        }
    }

    private static Stream<AnnotatedMember> members(BeanDescription bean) {
        return bean.findProperties().stream()
                .map(BeanPropertyDefinition::getMutator)
                .filter(Objects::nonNull);
    }

    private boolean hasShape(Annotated element, JsonFormat.Shape shape) {
        JsonFormat.Value format = annotations.findFormat(config, element);
        return format != null && format.getShape() == shape;
    }

    private boolean hasExternalId(BeanDescription bean) {
        return bean.findProperties().stream()
                .filter(property -> property.getMutator() != null
                        && property.getPrimaryType().getContentType() == null)
                .map(property -> annotations.findPolymorphicTypeInfo(config, property.getMutator()))
                .anyMatch(ids -> ids != null && ids.getInclusionType() == JsonTypeInfo.As.EXTERNAL_PROPERTY);
    }

    private static boolean hasNumericId(BeanDescription bean, @Nullable ObjectIdInfo ids) {
        if (ids == null || ids.getGeneratorType() != ObjectIdGenerators.PropertyGenerator.class) {
            return ids != null && ids.getGeneratorType() == ObjectIdGenerators.IntSequenceGenerator.class;
        }
        return bean.findProperties().stream()
                .filter(property -> property.hasName(ids.getPropertyName()))
                .map(BeanPropertyDefinition::getRawPrimaryType)
                .anyMatch(type -> type.isPrimitive() || Number.class.isAssignableFrom(type));
    }

    private static String externalId(String place, String other) {
        return problem(
                place,
                other + " with a type id in an EXTERNAL_PROPERTY",
                "Use JsonTypeInfo.As.PROPERTY. No stored command has such an id, because Jackson 2 could not read it");
    }

    private static String problem(String place, String combination, String remedy) {
        return place + " combines " + combination + ", which Jackson 3 does not treat as Jackson 2 did. " + remedy
                + "; see docs/guide/json.md";
    }
}

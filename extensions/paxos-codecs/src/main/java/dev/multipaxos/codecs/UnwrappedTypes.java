package dev.multipaxos.codecs;

import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedClassResolver;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedParameter;

/** Decides which values with {@code @JsonUnwrapped} are read from their owner's fields, by the rules of Jackson 2. */
final class UnwrappedTypes {
    private UnwrappedTypes() {}

    /** {@return whether the annotation has no effect on reading, because the value is not an object with fields} */
    static boolean isReadWhole(MapperConfig<?> config, AnnotatedMember member, JavaType declared) {
        AnnotationIntrospector annotations = config.getAnnotationIntrospector();
        JavaType type = annotations.refineDeserializationType(config, member, declared);
        if (!mayBeBean(type)) {
            return true;
        }
        AnnotatedClass annotated = AnnotatedClassResolver.resolve(config, type, config);
        // Jackson 3 would pass null to a constructor if the parameter's deserializer cannot unwrap.
        boolean hasDeserializer = annotations.findDeserializer(config, member) != null
                || annotations.findDeserializer(config, annotated) != null;
        return (hasDeserializer && member instanceof AnnotatedParameter)
                || (type.isAbstract() && annotations.findPolymorphicTypeInfo(config, annotated) != null)
                || isBeanWithJsonValue(config, type);
    }

    /** {@return whether a class is written as its {@code @JsonValue}, but has no deserializer of its own} */
    static boolean isBeanWithJsonValue(MapperConfig<?> config, JavaType type) {
        if (!mayBeBean(type)) {
            return false;
        }
        AnnotationIntrospector annotations = config.getAnnotationIntrospector();
        AnnotatedClass annotated = AnnotatedClassResolver.resolve(config, type, config);
        return annotations.findDeserializer(config, annotated) == null
                && Stream.<Iterable<? extends Annotated>>of(annotated.fields(), annotated.memberMethods())
                        .flatMap(members -> StreamSupport.stream(members.spliterator(), false))
                        .anyMatch(each -> Boolean.TRUE.equals(annotations.hasAsValue(config, each)));
    }

    private static boolean mayBeBean(JavaType type) {
        return !type.isContainerType()
                && !type.isEnumType()
                && !type.isTypeOrSubTypeOf(JsonNode.class)
                && !ClassFields.isFromJdk(type.getRawClass());
    }
}

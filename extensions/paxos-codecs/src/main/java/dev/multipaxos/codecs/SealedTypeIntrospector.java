package dev.multipaxos.codecs;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.jsontype.TypeResolverBuilder;
import com.fasterxml.jackson.databind.jsontype.impl.StdTypeResolverBuilder;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Identifies each implementation of a sealed interface by its simple name, unless annotations say otherwise. */
final class SealedTypeIntrospector extends JacksonAnnotationIntrospector {
    private static final long serialVersionUID = 1;

    @Override
    public @Nullable TypeResolverBuilder<?> findTypeResolver(
            MapperConfig<?> config, AnnotatedClass type, JavaType base) {
        if (!isPlainSealedInterface(type)) {
            return super.findTypeResolver(config, type, base);
        }
        return new StdTypeResolverBuilder()
                .init(JsonTypeInfo.Id.NAME, null)
                .inclusion(JsonTypeInfo.As.PROPERTY)
                .typeProperty("@type");
    }

    @Override
    public @Nullable List<NamedType> findSubtypes(Annotated type) {
        if (!isPlainSealedInterface(type)) {
            return super.findSubtypes(type);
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

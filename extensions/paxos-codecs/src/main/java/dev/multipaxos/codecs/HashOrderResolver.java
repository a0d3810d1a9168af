package dev.multipaxos.codecs;

import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.AbstractTypeResolver;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.JavaType;

/**
 * Decodes a {@code HashSet} or {@code HashMap} as its linked subclass if its order would depend on identity hash codes,
 * which differ between members. Other hash tables keep their order, because the results of stored commands may depend
 * on it.
 */
final class HashOrderResolver extends AbstractTypeResolver {

    @Override
    public @Nullable JavaType findTypeMapping(DeserializationConfig config, JavaType type) {
        if (type.hasRawClass(HashSet.class)
                && hasIdentityHash(type.getContentType().getRawClass(), new HashSet<>())) {
            return config.getTypeFactory().constructSpecializedType(type, LinkedHashSet.class);
        }
        if (type.hasRawClass(HashMap.class) && hasIdentityHash(type.getKeyType().getRawClass(), new HashSet<>())) {
            return config.getTypeFactory().constructSpecializedType(type, LinkedHashMap.class);
        }
        if (type.hasRawClass(Map.class) && type.getKeyType().isEnumType()) {
            // Jackson would create an EnumMap, which has another order after an insertion.
            return config.getTypeFactory().constructSpecializedType(type, LinkedHashMap.class);
        }
        return null;
    }

    private static boolean hasIdentityHash(Class<?> type, Set<Class<?>> visited) {
        if (type.isRecord()) {
            return visited.add(type)
                    && Stream.of(type.getRecordComponents())
                            .anyMatch(component -> hasIdentityHash(component.getType(), visited));
        }
        return type.isEnum()
                || type.isArray()
                || (type != Object.class && !Modifier.isAbstract(type.getModifiers()) && !ClassFields.hasEquals(type));
    }
}

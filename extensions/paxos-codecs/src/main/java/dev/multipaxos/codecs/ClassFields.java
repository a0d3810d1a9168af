package dev.multipaxos.codecs;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.ClassIntrospector;
import tools.jackson.databind.ser.bean.BeanSerializerBase;
import tools.jackson.databind.util.ClassUtil;

/** Finds the fields that make up the value of an object. Thread-safe. */
final class ClassFields {
    private final ObjectMapper mapper;
    private final Map<Class<?>, Optional<List<Field>>> cache = new ConcurrentHashMap<>();

    ClassFields(ObjectMapper mapper) {
        this.mapper = mapper;
    }

    /**
     * Returns the fields to compare. These are all fields except those that the application has excluded, so the list
     * also contains a field that Jackson overlooks. For a collection, the list has the fields besides the elements.
     *
     * @return the fields; empty if the objects must be compared as a whole
     */
    Optional<List<Field>> of(Class<?> type) {
        Optional<List<Field>> fields = cache.get(type);
        return fields != null ? fields : cache.computeIfAbsent(type, this::find);
    }

    static boolean hasEquals(Class<?> type) {
        try {
            return type.getMethod("equals", Object.class).getDeclaringClass() != Object.class;
        } catch (NoSuchMethodException e) {
            throw new IllegalArgumentException(type + " is not a class of objects", e);
        }
    }

    private Optional<List<Field>> find(Class<?> type) {
        List<Field> fields = new ArrayList<>();
        Class<?> owner = type;
        for (; !isFromJdk(owner); owner = owner.getSuperclass()) {
            fields.addAll(List.of(owner.getDeclaredFields()));
        }
        boolean isPlain = owner == Object.class || Modifier.isAbstract(owner.getModifiers());
        if (owner == type || Enum.class.isAssignableFrom(type)) {
            return Optional.empty();
        } else if (Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type)) {
            if (isPlain) { // The fields hold the elements.
                return Optional.empty();
            }
        } else if (!isPlain || (!type.isRecord() && hasEquals(type) && !isWrittenAsFields(type))) {
            // A class with a serializer of its own may have fields that are only caches.
            return Optional.empty();
        }
        Set<String> ignored = ignoredNames(type);
        fields.removeIf(field -> isExcluded(field) || ignored.contains(field.getName()));
        return fields.stream().allMatch(ClassFields::open) ? Optional.of(fields) : Optional.empty();
    }

    /** Makes a field accessible through Jackson, because a module may open its packages to Jackson only. */
    private static boolean open(Field field) {
        try {
            ClassUtil.checkAndFixAccess(field, true);
            return true;
        } catch (IllegalArgumentException closed) {
            return false;
        }
    }

    static boolean isFromJdk(Class<?> type) {
        ClassLoader loader = type.getClassLoader();
        return loader == null || loader.equals(ClassLoader.getPlatformClassLoader());
    }

    private static boolean isExcluded(Field field) {
        JsonIgnore ignore = field.getAnnotation(JsonIgnore.class);
        return Modifier.isStatic(field.getModifiers())
                || field.isSynthetic()
                || (Modifier.isTransient(field.getModifiers()) && !field.isAnnotationPresent(JsonProperty.class))
                || (ignore != null && ignore.value());
    }

    private boolean isWrittenAsFields(Class<?> type) {
        try {
            return mapper._serializationContext().findValueSerializer(type) instanceof BeanSerializerBase;
        } catch (DatabindException e) {
            return false; // The object was written by a serializer that the enclosing field names.
        }
    }

    private Set<String> ignoredNames(Class<?> type) {
        DeserializationConfig config = mapper.deserializationConfig();
        AnnotationIntrospector annotations = config.getAnnotationIntrospector();
        ClassIntrospector classes = config.classIntrospectorInstance().forOperation(config);
        AnnotatedClass bean = classes.introspectClassAnnotations(mapper.constructType(type));
        Set<String> names = new HashSet<>();
        bean.fields().forEach(field -> {
            if (annotations.hasIgnoreMarker(config, field)
                    || Boolean.TRUE.equals(
                            annotations.isIgnorableType(config, classes.introspectClassAnnotations(field.getType())))) {
                names.add(field.getName());
            }
        });
        bean.memberMethods().forEach(method -> {
            if (annotations.hasIgnoreMarker(config, method)) {
                String name = method.getName().replaceFirst("^(get|set|is)(?=\\p{Lu})", "");
                names.add(Character.toLowerCase(name.charAt(0)) + name.substring(1));
            }
        });
        JsonIgnoreProperties.Value listed = config.getDefaultPropertyIgnorals(type, bean);
        if (listed != null) {
            names.addAll(listed.getIgnored());
        }
        return names;
    }
}

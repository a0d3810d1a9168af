package dev.multipaxos.codecs;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JacksonSerializable;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedWithParams;
import tools.jackson.databind.util.ClassUtil;

/**
 * Finds the annotations and types of Jackson 2's databind module in a class. Jackson 3 would ignore them, and so change
 * the meaning of stored commands without an error.
 */
final class Jackson2Usage {
    private static final String OLD = "com.fasterxml.jackson.databind.annotation.";
    private static final String NEW = "tools.jackson.databind.annotation.";
    private static final String SERIALIZABLE = "com.fasterxml.jackson.databind.JsonSerializable";
    private static final Set<String> OLD_TYPES =
            Set.of(SERIALIZABLE, "com.fasterxml.jackson.databind.util.TokenBuffer");
    private static final Pattern OLD_DESCRIPTOR = Pattern.compile("L" + OLD.replace('.', '/') + "(\\w+);");

    /** The names of the annotations that a class file mentions only for Jackson 2, if Jackson 2 is missing. */
    private static final ClassValue<List<String>> INVISIBLE = new ClassValue<>() {
        @Override
        protected List<String> computeValue(Class<?> type) {
            return findInvisible(type);
        }
    };

    private Jackson2Usage() {}

    /** {@return the problem and its remedy; null if the class does not depend on Jackson 2} */
    static @Nullable String find(MapperConfig<?> config, AnnotatedClass annotated) {
        Class<?> type = annotated.getRawType();
        List<Class<?>> hierarchy = ClassUtil.findRawSuperTypes(type, null, true);
        if (!JacksonSerializable.class.isAssignableFrom(type)
                && hierarchy.stream().anyMatch(each -> OLD_TYPES.contains(each.getName()))) {
            return type.getName() + " is written by Jackson 2, but the JSON codec uses Jackson 3. Use the type of the"
                    + " same purpose in tools.jackson.databind, such as JsonNode; see docs/guide/json.md";
        }
        List<Annotated> elements = elements(config, annotated);
        // A mix-in need not repeat an annotation on each of the field, the accessor and the parameter.
        boolean hasMixIn = hierarchy.stream().anyMatch(each -> config.findMixInClassFor(each) != null);
        for (Annotated element : elements) {
            for (String name : names(element, OLD).toList()) {
                if (!hasNew(hasMixIn ? elements : List.of(element), name)) {
                    return problem(type.getName() + (element instanceof AnnotatedClass ? "" : place(element)), name);
                }
            }
        }
        for (Class<?> owner : hierarchy) {
            for (String name : ClassFields.isFromJdk(owner) ? List.<String>of() : INVISIBLE.get(owner)) {
                if (!hasNew(elements, name)) {
                    return problem(owner.getName(), name);
                }
            }
        }
        return null;
    }

    private static String place(Annotated member) {
        return member.getName().isEmpty() ? ", in a parameter," : "." + member.getName();
    }

    private static String problem(String place, String name) {
        return place + " has Jackson 2's annotation @" + name
                + ", but the JSON codec uses Jackson 3, which would ignore"
                + " it. Replace it with " + NEW + name + ", or add that annotation, directly or with a mix-in; see"
                + " docs/guide/json.md";
    }

    private static List<Annotated> elements(MapperConfig<?> config, AnnotatedClass type) {
        List<AnnotatedMember> members = new ArrayList<>();
        type.fields().forEach(members::add);
        type.memberMethods().forEach(members::add);
        members.addAll(type.getConstructors());
        members.addAll(type.getFactoryMethods());
        members.removeIf(member -> config.getAnnotationIntrospector().hasIgnoreMarker(config, member));
        List<Annotated> elements = new ArrayList<>(List.of(type));
        for (AnnotatedMember member : members) {
            elements.add(member);
            if (member instanceof AnnotatedWithParams callable) {
                for (int i = 0; i < callable.getParameterCount(); i++) {
                    elements.add(callable.getParameter(i));
                }
            }
        }
        return elements;
    }

    private static boolean hasNew(List<Annotated> elements, String name) {
        return elements.stream().flatMap(element -> names(element, NEW)).anyMatch(name::equals);
    }

    private static Stream<String> names(Annotated element, String prefix) {
        return element.annotations()
                .map(annotation -> annotation.annotationType().getName())
                .filter(name -> name.startsWith(prefix))
                .map(name -> name.substring(prefix.length()));
    }

    /** Reads the class file, because reflection omits an annotation whose own class is missing. */
    private static List<String> findInvisible(Class<?> type) {
        if (type.getClassLoader().getResource(SERIALIZABLE.replace('.', '/') + ".class") != null) {
            return List.of();
        }
        try (InputStream in = type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
            String file = in == null ? "" : new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
            return OLD_DESCRIPTOR
                    .matcher(file)
                    .results()
                    .map(found -> found.group(1))
                    .filter(name -> !file.contains(NEW.replace('.', '/') + name + ";"))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the class file of " + type.getName(), e);
        }
    }
}

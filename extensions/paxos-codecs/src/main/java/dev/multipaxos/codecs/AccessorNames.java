package dev.multipaxos.codecs;

import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.AccessorNamingStrategy;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.DefaultAccessorNamingStrategy;

/**
 * Derives the names of properties from getters and setters as Jackson 2 does. All leading capitals become lower case,
 * so {@code setURL} sets {@code url}, and any character may follow the prefix, as in {@code setiPhone}.
 */
final class AccessorNames extends AccessorNamingStrategy.Provider {
    private static final long serialVersionUID = 1;

    private static final AccessorNamingStrategy.Provider STANDARD =
            new DefaultAccessorNamingStrategy.Provider().withFirstCharAcceptance(true, true);

    @Override
    public AccessorNamingStrategy forPOJO(MapperConfig<?> config, AnnotatedClass type) {
        return new LowerCase(STANDARD.forPOJO(config, type), false);
    }

    @Override
    public AccessorNamingStrategy forBuilder(MapperConfig<?> config, AnnotatedClass builder, BeanDescription value) {
        return new LowerCase(STANDARD.forBuilder(config, builder, value), false);
    }

    @Override
    public AccessorNamingStrategy forRecord(MapperConfig<?> config, AnnotatedClass type) {
        return new LowerCase(STANDARD.forRecord(config, type), true);
    }

    private static final class LowerCase extends AccessorNamingStrategy {
        private final AccessorNamingStrategy standard;
        private final boolean isRecord;

        LowerCase(AccessorNamingStrategy standard, boolean isRecord) {
            this.standard = standard;
            this.isRecord = isRecord;
        }

        @Override
        public @Nullable String findNameForIsGetter(AnnotatedMethod method, String name) {
            return lowerLeadingCapitals(standard.findNameForIsGetter(method, name));
        }

        @Override
        public @Nullable String findNameForRegularGetter(AnnotatedMethod method, String name) {
            String property = standard.findNameForRegularGetter(method, name);
            boolean isComponent = isRecord && name.equals(property);
            return isComponent ? property : lowerLeadingCapitals(property);
        }

        @Override
        public @Nullable String findNameForMutator(AnnotatedMethod method, String name) {
            return lowerLeadingCapitals(standard.findNameForMutator(method, name));
        }

        @Override
        public String modifyFieldName(AnnotatedField field, String name) {
            return name;
        }

        private static @Nullable String lowerLeadingCapitals(@Nullable String name) {
            if (name == null) {
                return null;
            }
            char[] chars = name.toCharArray();
            for (int i = 0; i < chars.length && chars[i] != Character.toLowerCase(chars[i]); i++) {
                chars[i] = Character.toLowerCase(chars[i]);
            }
            return new String(chars);
        }
    }
}

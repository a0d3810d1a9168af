package dev.multipaxos.sqlclients;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurationImportSelector;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.annotation.Import;
import org.springframework.core.annotation.AnnotationAttributes;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.util.ClassUtils;

/** Imports auto-configurations by their simple names, because their packages differ between Spring Boot 3 and 4. */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Import(AutoConfigured.Selector.class)
@interface AutoConfigured {
    String[] value();

    final class Selector extends AutoConfigurationImportSelector {
        private static final Map<String, String> NAMES_IN_SPRING_BOOT_3 =
                Map.of("DataSourceInitializationAutoConfiguration", "SqlInitializationAutoConfiguration");

        @Override
        protected Class<?> getAnnotationClass() {
            return AutoConfigured.class;
        }

        @Override
        protected List<String> getCandidateConfigurations(
                AnnotationMetadata metadata, AnnotationAttributes attributes) {
            List<String> names = Stream.of(attributes.getStringArray("value"))
                    .map(name -> Applications.IS_SPRING_BOOT_3 ? NAMES_IN_SPRING_BOOT_3.getOrDefault(name, name) : name)
                    .toList();
            List<String> found =
                    ImportCandidates.load(AutoConfiguration.class, getBeanClassLoader()).getCandidates().stream()
                            .filter(candidate -> names.contains(ClassUtils.getShortName(candidate)))
                            .toList();
            assertThat(found).as("the auto-configurations %s", names).hasSameSizeAs(names);
            return found;
        }

        @Override
        protected Set<String> getExclusions(AnnotationMetadata metadata, AnnotationAttributes attributes) {
            return Set.of();
        }
    }
}

package dev.multipaxos.codecs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.multipaxos.Codec;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.ObjectMapper;

class JacksonVersionsTest {
    private static URL location(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation();
    }

    @Test
    void theBuildSelectsTheVersionOfTheAnnotations() {
        assertThat(location(JsonProperty.class).getPath())
                .endsWith(System.getProperty("jackson.annotations.version", "") + ".jar");
    }

    @Test
    void annotationsThatAreTooOldAreReportedWithTheRemedy() throws Exception {
        URL[] jars = Stream.of(Json.class, Codec.class, JsonProperty.class, JsonParser.class, ObjectMapper.class)
                .map(JacksonVersionsTest::location)
                .toArray(URL[]::new);
        try (URLClassLoader loader = new URLClassLoader(jars, ClassLoader.getPlatformClassLoader()) {
            @Override
            protected Class<?> findClass(String name) throws ClassNotFoundException {
                if (name.endsWith(".JsonSerializeAs")) { // Version 2.21 added this annotation.
                    throw new ClassNotFoundException(name);
                }
                return super.findClass(name);
            }
        }) {
            assertThatThrownBy(() -> loader.loadClass(Json.class.getName())
                            .getMethod("codec", Class.class)
                            .invoke(null, String.class))
                    .cause()
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContainingAll("jackson-annotations 2.21", "Declare that dependency");
        }
    }
}

package dev.multipaxos.spring;

import static dev.multipaxos.spring.Applications.WAIT;
import static dev.multipaxos.spring.Applications.node;
import static dev.multipaxos.spring.Applications.oneMember;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.multipaxos.PaxosNode;
import dev.multipaxos.codecs.Json;
import dev.multipaxos.fixtures.CertificateAuthority;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.settings.PaxosSettings;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import javax.sql.DataSource;
import org.assertj.core.util.Throwables;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;

class PropertiesTest {
    private static EnvironmentSettings read(Map<String, Object> variables, String yaml) throws IOException {
        var environment = new StandardEnvironment();
        new YamlPropertySourceLoader()
                .load("yaml", new ByteArrayResource(yaml.getBytes(UTF_8)))
                .forEach(environment.getPropertySources()::addFirst);
        environment.getPropertySources().addFirst(new SystemEnvironmentPropertySource("variables", variables));
        return new EnvironmentSettings(environment);
    }

    @Test
    void aListComesFromTheFirstSourceThatHasIt() throws IOException {
        EnvironmentSettings settings = read(
                Map.of("MULTIPAXOS_ADDRESSES_1_", "y:1", "MULTIPAXOS_ADDRESSES_0", "x:1", "MULTIPAXOS_SEEDS", ""), """
                multipaxos:
                  addresses: [a:1, b:1, c:1]
                  seeds: [a:1]
                  tls.members: [a, "${UNDEFINED:}", b]
                  tls.clients: []
                  zone:
                """);
        assertThat(settings.get("addresses")).contains("x:1,y:1");
        assertThat(settings.get("tls.members")).contains("a,b");
        assertThat(List.of("seeds", "tls.clients", "zone"))
                .allMatch(key -> settings.get(key).isEmpty());
    }

    private static PropertySource<Object> unlisted(Map<String, String> values) {
        return new PropertySource<>("unlisted") {
            @Override
            public @Nullable Object getProperty(String name) {
                return values.get(name);
            }
        };
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSourceThatCannotListItsKeysIsAskedForEachInItsTurn(boolean isComposite) {
        var store = unlisted(Map.of(
                "multipaxos.tls.key-store", "store",
                "multipaxos.zone", "store",
                "multipaxos.store.directory", "store",
                "multipaxos.addresses[0]", "x:1",
                "multipaxos.addresses[1]", "y:1"));
        var composite = new CompositePropertySource("composite");
        composite.addPropertySource(store);
        var environment = new StandardEnvironment();
        var sources = environment.getPropertySources();
        sources.addFirst(
                new MapPropertySource("low", Map.of("multipaxos.addresses", "a:1", "multipaxos.tls.keyStore", "low")));
        sources.addFirst(isComposite ? composite : store);
        sources.addFirst(new MapPropertySource("high", Map.of("multipaxos.zone", "high")));
        ConfigurationPropertySources.attach(environment);

        EnvironmentSettings settings = new EnvironmentSettings(environment);

        assertThat(List.of("tls.key-store", "store.directory", "zone", "addresses"))
                .map(key -> settings.get(key).orElse(""))
                .containsExactly("store", "store", "high", "x:1,y:1");
    }

    @Test
    void aPasswordMayContainWhatLooksLikeAPlaceholder() throws IOException {
        String yaml = "multipaxos.tls.key-store-password: ${STORE_PASSWORD}";
        EnvironmentSettings settings = read(Map.of("STORE_PASSWORD", "pa${ss}word"), yaml);
        assertThat(settings.get("tls.key-store-password")).contains("pa${ss}word");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "${UNDEFINED:}", "hunter2", "hunter2-${UNDEFINED}-0123456789abcdefghijklmnopqrstuv"})
    void aBadSecretFailsTheStartAndIsNotShown(String secret) {
        oneMember()
                .withPropertyValues("multipaxos.tls.secret=" + secret)
                .withBean(Counter.class)
                .run(context -> {
                    assertThat(context).getFailure().hasStackTraceContaining("multipaxos.tls.secret");
                    assertThat(Throwables.getStackTrace(context.getStartupFailure()))
                            .doesNotContain("hunter2");
                });
    }

    @Test
    void aMemberWithAListOfSecretsServesAClientWithAToken() {
        String second = "b".repeat(32);
        oneMember()
                .withPropertyValues("multipaxos.tls.secret[0]=" + "a".repeat(32), "multipaxos.tls.secret[1]=" + second)
                .withBean(Counter.class)
                .run(context -> {
                    try (var client = PaxosClient.builder(Json.codec(Long.class), Json.codec(Long.class))
                            .servers("localhost:" + node(context).status().port())
                            .tls(Tls.token(
                                    Tls.secret(second + "," + "a".repeat(32)).clientToken("billing")))
                            .deadline(Duration.ofMinutes(2))
                            .start()) {
                        assertThat(client.propose(1L).join()).isEqualTo(1);
                    }
                });
    }

    @Test
    void aListWithAGapIsRefused() {
        assertThatThrownBy(() -> read(Map.of("MULTIPAXOS_ADDRESSES_1", "y:1"), "multipaxos.addresses: [a:1, b:1]"))
                .hasMessageContaining("MULTIPAXOS_ADDRESSES has only the indexes [1]");
    }

    @Test
    void emptyPlaceholdersAndThePropertiesOfTheTestKitAreIgnored() {
        oneMember()
                .withPropertyValues(
                        "multipaxos.enabled=${UNDEFINED:}",
                        "multipaxos.zone=${UNDEFINED:}",
                        "multipaxos.tls.key-store=${UNDEFINED:}",
                        "multipaxos.simulation.seeds=2000")
                .withBean(Counter.class)
                .run(context -> assertThat(node(context).defaultDeadline()).isEqualTo(Duration.ofMinutes(2)));
    }

    @Test
    void anEmptyDirectoryDoesNotMakeAClientOfTheDatabaseAMember() {
        oneMember()
                .withPropertyValues("multipaxos.members=", "multipaxos.directory=${UNDEFINED:}")
                .run(context -> assertThat(context).doesNotHaveBean(DataSource.class));
    }

    @ParameterizedTest
    @ValueSource(strings = {"enabled=flase", "zone=${UNDEFINED}", "tls.key-store=classpath:missing.p12"})
    void anInvalidValueIsReportedWithItsKey(String property) {
        oneMember()
                .withPropertyValues("multipaxos." + property)
                .withBean(Counter.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("multipaxos." + property.substring(0, property.indexOf('='))));
    }

    private static ApplicationContextRunner named() {
        return oneMember()
                .withPropertyValues(
                        "multipaxos.id=",
                        "multipaxos.members=",
                        "multipaxos.cluster=test",
                        "multipaxos.addresses=localhost:0",
                        "multipaxos.bind=127.0.0.1:7001");
    }

    @Test
    @Tag("slow")
    void contextsWithPortZeroRunSideBySideAndLeaveNoFiles() {
        List<Path> directories = new ArrayList<>();
        var application = named().withBean(Counter.class);
        application.run(first -> application.run(second -> {
            for (var context : List.of(first, second)) {
                directories.add(context.getBean(PaxosSettings.class).directory());
                assertThat(node(context).propose(1L).join()).isEqualTo(1L);
                try (var client = PaxosClient.builder(Json.codec(Long.class), Json.codec(Long.class))
                        .servers("localhost:" + node(context).status().port())
                        .deadline(Duration.ofMinutes(2))
                        .start()) {
                    assertThat(client.propose(1L).join()).isEqualTo(2);
                }
            }
        }));
        assertThat(directories).hasSize(2).noneMatch(Files::exists);
    }

    @Test
    @Tag("slow")
    void aNamedClusterWithPortZeroResumesFromItsDirectory(@TempDir Path directory) {
        var application = named().withBean(Counter.class).withPropertyValues("multipaxos.directory=" + directory);
        application.run(context -> node(context).propose(1L).join());
        application.run(context -> assertThat(node(context).propose(1L).join()).isEqualTo(2L));
    }

    @Test
    @Tag("extended")
    void aKeyStoreIsReadFromAJar(@TempDir Path directory) throws Exception {
        assumeThat(CertificateAuthority.isAvailable()).isTrue();
        new CertificateAuthority(directory).issue("member", "member");
        CertificateAuthority.openssl(
                directory, "pkcs12 -export -in member.pem -inkey member.key -passout pass:secret -out member.p12");
        char[] password = "secret".toCharArray();
        KeyStore store = KeyStore.getInstance(directory.resolve("member.p12").toFile(), password);
        try (var in = Files.newInputStream(directory.resolve("ca.pem"))) {
            store.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        Path jar = directory.resolve("application.jar");
        try (var out = new JarOutputStream(Files.newOutputStream(jar))) {
            out.putNextEntry(new JarEntry("tls/member.p12"));
            store.store(out, password);
        }
        try (var loader =
                new URLClassLoader(new URL[] {jar.toUri().toURL()}, getClass().getClassLoader())) {
            oneMember()
                    .withClassLoader(loader)
                    .withPropertyValues(
                            "multipaxos.tls.key-store=classpath:tls/member.p12",
                            "multipaxos.tls.key-store-password=secret",
                            "multipaxos.tls.members=member")
                    .withBean(Counter.class)
                    .run(context -> {
                        PaxosNode<Long, Long> node = node(context);
                        assertThat(node.propose(1L).join()).isEqualTo(1);
                        WAIT.until(() -> node.status().security().certificateExpiry() != null);
                    });
        }
    }
}

package dev.multipaxos.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException.InvalidConfiguration;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads settings that contain the syntax of a shell or of another file format. */
class TypingMistakesTest {
    private final Path files;

    TypingMistakesTest(@TempDir Path files) {
        this.files = files;
    }

    /** {@return valid settings, in which the given lines replace those with the same keys} */
    private PaxosSettings load(String... lines) throws IOException {
        String valid = "multipaxos.cluster=orders\nmultipaxos.addresses=a:7001,\tb:7001\nmultipaxos.address=a:7001\n";
        return PaxosSettings.from(
                        Map.of("multipaxos.directory", files.resolve("data").toString()))
                .overriddenBy(PaxosSettings.load(Files.writeString(
                        files.resolve("node.properties"),
                        valid + "multipaxos." + String.join("\nmultipaxos.", lines))));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "\"/var/lib/orders\" | quotes",
                "'/var/lib/orders' | quotes",
                "“/var/lib/orders” | quotes",
                "~/orders | ~ is not expanded",
                "${HOME}/orders | variables",
                "/mnt/$USER/orders | variables",
                "/mnt/$(POD_NAME) | variables",
                "%APPDATA%/orders | variables",
                "/var/lib/orders # fast disk | comment",
                "/var/lib/orders ; fast disk | comment",
                "file:/var/lib/orders | URL",
                "C:\\data\\orders | backslash",
                "data\\orders | backslash",
                "data\\new | backslash",
                "/var/lib/orders\\u00a0 | invisible",
                "\\ufeff/var/lib/orders | invisible",
            })
    void a_mistyped_path_is_refused_in_every_setting(String typed, String advice) throws IOException {
        for (String key : List.of(
                "directory", "require-marker", "storage.keys", "tls.certificates", "tls.key", "tls.authorities")) {
            assertRefused(load("tls.certificates=a", "tls.key=b", "tls.authorities=c", key + "=" + typed), key, advice);
        }
        assertRefused(load("tls.key-store-password=x", "tls.key-store=" + typed), "tls.key-store", advice);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/mnt/my data", "a#1", "C:/PROGRA~1/a", "C:\\\\data", "o'brien/a", "a$b/100%", "\\u00e9"})
    void an_unusual_path_without_such_syntax_is_accepted(String typed) throws IOException {
        assertThat(load("directory=" + typed).directory()).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"disk #2", "$volume", "a; b"})
    void only_the_part_of_a_path_below_its_existing_directories_can_be_mistyped(String name) throws IOException {
        Path existing = Files.createDirectory(files.resolve(name));
        Path data = existing.resolve("orders").resolve("1");
        assertThat(directory(data.toString()).directory()).isEqualTo(data);
        assertRefused(load("zone=a").overriddenBy(directory(existing + "/${POD}")), "directory", "variables");
        assertRefused(load("zone=a").overriddenBy(directory(existing + "/orders // fast")), "directory", "comment");
    }

    private static PaxosSettings directory(String path) {
        return PaxosSettings.from(Map.of("multipaxos.directory", path));
    }

    @Test
    void a_mistyped_address_or_number_is_refused() throws IOException {
        assertRefused(load("address=${HOSTNAME}:7001"), "address", "variables");
        assertRefused(load("addresses=\"a:7001,b:7001\""), "addresses", "quotes");
        assertRefused(load("timing.tick=10ms # fast"), "timing.tick", "comment");
    }

    @Test
    void an_override_replaces_a_mistyped_value() throws IOException {
        PaxosSettings corrected = PaxosSettings.from(Map.of("MULTIPAXOS_DIRECTORY", "orders"));
        assertThat(load("directory=data\\orders").overriddenBy(corrected).directory())
                .hasToString("orders");
    }

    @Test
    @Tag("slow")
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "the file name is not valid there")
    void a_member_that_has_data_under_literal_names_still_starts() throws IOException {
        String address = Ports.freeAddresses(1).get(0);
        Path literal = Files.createDirectories(files.resolve("${HOME}/\"orders\" # fast disk"));
        PaxosSettings settings =
                load("cluster=\"orders\"", "addresses=" + address, "address=" + address, "directory=" + literal);
        assertRefused(settings, "directory", "comment");

        try (var node = PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                .cluster("\"orders\"", List.of(address), address)
                .storage(FileStorage.at(literal))
                .transport(NettyTransport.tcp())
                .start()) {
            node.propose(3L, Cluster.LONG).join();
        }
        try (var node = settings.configure(PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64()))
                .start()) {
            assertThat(node.propose(4L, Cluster.LONG).join()).isEqualTo(7);
        }
    }

    @Test
    void a_replacement_member_may_have_a_literal_cluster_name() throws IOException {
        assertThat(load("cluster=\"orders\" # production", "zone='east'").configure(PaxosHost.builder()))
                .isNotNull();
    }

    private static void assertRefused(PaxosSettings settings, String key, String advice) {
        assertThatThrownBy(() -> settings.configure(PaxosHost.builder()))
                .isInstanceOf(InvalidConfiguration.class)
                .hasMessageContaining("multipaxos." + key + " has the invalid value")
                .hasMessageContaining(advice);
    }
}

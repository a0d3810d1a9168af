package dev.multipaxos.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The fuzz target of {@code bin/nightly fuzz}. The target passes bytes to every parser of this module. Each input must
 * either be rejected properly or survive an encoding round trip, and the coverage-guided fuzzer searches for inputs
 * that do neither. Every build runs the same checks on the seed inputs and on the inputs that the fuzzer has found
 * earlier.
 */
public final class FuzzedBytesTest {

    /** One format per parser. Every other format shares its parser with one of these. */
    private static final List<Format> PARSERS = Stream.of(
                    "Prepare",
                    "client.Submit",
                    "hello.Member",
                    "record.Promised",
                    "record.Accepted",
                    "record.Chosen",
                    "record.ChosenUpTo",
                    "record.Installed",
                    "record.Pinned",
                    "record.Confirmed",
                    "record.LeaseLimit",
                    "record.Contacts",
                    "FoundingRecord",
                    "Register",
                    "Levels",
                    "Requirement",
                    "Commands",
                    "snapshot.Header",
                    "snapshot.Configuration",
                    "snapshot.Session",
                    "snapshot.Answer")
            .map(Format::named)
            .toList();

    /** The directory of earlier findings, with one file per input. */
    private static final Path FOUND = Path.of("src", "test", "resources", "dev", "multipaxos", "wire", "fuzz");

    /** Writes the seed corpus. The fuzzer calls this method at startup with the corpus directory. */
    public static void fuzzerInitialize(String[] arguments) throws IOException {
        int seed = 0;
        for (byte[] bytes : seeds()) {
            Files.write(Path.of(arguments[0], "seed-" + seed++), bytes);
        }
    }

    /** Checks one input. The fuzzer calls this method repeatedly. */
    public static void fuzzerTestOneInput(byte[] bytes) {
        for (Format parser : PARSERS) {
            HostileBytesTest.check(parser, "fuzzed", Bytes.wrap(bytes));
        }
        checkText(new String(bytes, StandardCharsets.UTF_8));
    }

    private static void checkText(String text) {
        try {
            Membership members = Membership.of(text.split("\n", -1));
            if (members.problems().isEmpty()) {
                assertThat(Membership.of(members.members().stream()
                                .map(member -> member.id() + "=" + member.address())
                                .toArray(String[]::new)))
                        .isEqualTo(members);
            }
        } catch (PaxosException.InvalidConfiguration e) {
            assertThat(e).message().isNotBlank();
        }
    }

    private static List<byte[]> seeds() throws IOException {
        List<byte[]> seeds = new ArrayList<>();
        for (String golden : GoldenBytesTest.golden().values()) {
            seeds.add(HexFormat.of().parseHex(golden));
        }
        for (String text : List.of("1=a.example:7001\n2=[::1]:7002", " 1 = LOCALHOST:7001 ", "\ufeff1=10.0.0.1:0")) {
            seeds.add(text.getBytes(StandardCharsets.UTF_8));
        }
        if (Files.exists(FOUND)) {
            try (Stream<Path> found = Files.list(FOUND)) {
                for (Path file : found.sorted().toList()) {
                    seeds.add(Files.readAllBytes(file));
                }
            }
        }
        return seeds;
    }

    @Test
    void seeds_and_earlier_findings_are_decoded_or_refused() throws IOException {
        List<byte[]> seeds = seeds();
        assertThat(seeds).hasSizeGreaterThan(PARSERS.size());
        seeds.forEach(FuzzedBytesTest::fuzzerTestOneInput);
    }
}

package dev.multipaxos.testkit;

import static dev.multipaxos.testkit.Bank.Trait.BONUS;
import static dev.multipaxos.testkit.Bank.Trait.COMPARABLE_THROWS;
import static dev.multipaxos.testkit.Bank.Trait.COMPARES_WITHOUT_CLOCK;
import static dev.multipaxos.testkit.Bank.Trait.NULL_AT_ODD;
import static dev.multipaxos.testkit.Bank.Trait.OTHER_DIGEST;
import static dev.multipaxos.testkit.Bank.Trait.OTHER_WORDING;
import static dev.multipaxos.testkit.Bank.Trait.REVERSED_BYTES;
import static dev.multipaxos.testkit.Bank.Trait.SHOWS_CLOCK;
import static dev.multipaxos.testkit.Bank.Trait.THROWS_AT_ODD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.node.NodeRuntime;
import dev.multipaxos.testkit.Bank.Trait;
import dev.multipaxos.testkit.Banks.Kind;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that the check of replays lets every program start that follows the guide. */
@Timeout(120)
class ReplayFalseAlarmTest {

    @ParameterizedTest
    @EnumSource
    void another_digest_and_another_order_of_the_bytes_are_accepted(Kind kind) {
        try (Banks banks = new Banks(kind, 1)) {
            banks.depositThirty(1);

            banks.start(1, OTHER_DIGEST, REVERSED_BYTES);

            assertThat(banks.deposit(1, 1)).isEqualTo("13 ecnalab");
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_new_format_accepts_another_wording_and_survives_a_rollback(Kind kind) {
        try (Banks banks = new Banks(kind, 1)) {
            for (int round = 1; round <= 5; round++) {
                boolean isNew = round % 2 == 0;
                banks.responseFormat = isNew ? 1 : 0;
                banks.start(1, isNew ? new Trait[] {OTHER_WORDING} : new Trait[0]);
                if (round == 3) {
                    banks.awaitCurrent(1);
                    banks.snapshot(1);
                }

                assertThat(banks.deposit(1, 1)).isEqualTo((isNew ? "you have " : "balance ") + round);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void the_local_part_of_a_response_is_ignored_and_still_reaches_the_caller(Kind kind) {
        try (Banks banks = new Banks(kind, 1, SHOWS_CLOCK, COMPARES_WITHOUT_CLOCK)) {
            banks.depositThirty(1);

            banks.start(1, SHOWS_CLOCK, COMPARES_WITHOUT_CLOCK);

            assertThat(banks.deposit(1, 1)).startsWith("balance 31 at !");
        }
    }

    @Test
    void a_comparable_that_throws_stops_nothing() {
        try (Banks banks = new Banks(Kind.NODES, 1)) {
            banks.depositThirty(1);
            banks.start(1, COMPARABLE_THROWS);
            banks.depositThirty(1);

            banks.start(1);

            assertThat(banks.deposit(1, 1)).isEqualTo("balance 61");
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_repaired_apply_is_accepted(Kind kind) {
        try (Banks banks = new Banks(kind, 1, THROWS_AT_ODD)) {
            banks.depositThirty(1);
            var group = banks.member(1).group();
            CompletableFuture<?>[] calls =
                    Stream.of(1L, 2L, Bank.ODD).map(group::propose).toArray(CompletableFuture[]::new);
            assertThatThrownBy(CompletableFuture.allOf(calls)::join).hasMessageContaining("apply threw");

            banks.start(1);
            assertThat(banks.deposit(1, 0)).isEqualTo("balance 46");
            banks.start(1);
            assertThat(banks.deposit(1, 0)).isEqualTo("balance 46");
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_response_that_could_not_be_encoded_may_be_repaired_and_the_repair_rolled_back(Kind kind) {
        try (Banks banks = new Banks(kind, 1, NULL_AT_ODD)) {
            banks.deposit(1, 10);
            assertThatThrownBy(() -> banks.deposit(1, Bank.ODD)).hasMessageContaining("cannot encode");
            banks.deposit(1, 10);

            banks.start(1);
            assertThat(banks.deposit(1, 1)).isEqualTo("balance 34");
            banks.start(1, NULL_AT_ODD);
            assertThat(banks.deposit(1, 1)).isEqualTo("balance 35");
        }
    }

    @Test
    void the_checksums_of_another_java_version_are_not_compared() throws IOException {
        try (Banks banks = new Banks(Kind.NODES, 1)) {
            banks.depositThirty(1);
            banks.stop(1);
            int java = Runtime.version().feature();
            assertThatThrownBy(() -> replayWithOtherWording(banks, java)).hasMessageContaining("other responses");

            replayWithOtherWording(banks, java + 1);

            banks.start(1);
            assertThat(banks.deposit(1, 1)).isEqualTo("balance 31");
        }
    }

    private static void replayWithOtherWording(Banks banks, int javaVersion) throws IOException {
        MemberOptions options = new MemberOptions();
        options.id = 1;
        options.membership = banks.membership();
        options.storage = banks.disk(1);
        options.transport = banks.network.transport(1);
        Bank bank = new Bank(Set.of(OTHER_WORDING));
        var settings = new NodeSettings<>(options, new NodeListener() {}, bank, Codec.int64(), Bank.RESPONSES);
        NodeRuntime.open(settings, new Wiring() {
                    @Override
                    public int javaVersion() {
                        return javaVersion;
                    }
                })
                .closeWithoutThreads();
        assertThat(bank.applied).hasValue(3);
    }

    /** The snapshot in the backup has the checksum of a member that gave other responses. */
    @Test
    void a_restored_backup_is_accepted_and_is_checked_from_then_on(@TempDir Path directory) throws IOException {
        String address = Ports.freeAddresses(1).getFirst();
        Membership alone = Membership.of("1=" + address);
        Path backup = directory.resolve("backup");
        try (var node = start(alone, new MemoryStorage());
                Operator operator = Operator.start(NettyTransport.tcp());
                OutputStream out = Files.newOutputStream(backup)) {
            node.propose(10L).join();
            node.snapshot().join();
            node.propose(20L).join();
            operator.backUp(address, out);
        }
        MemoryStorage restored = new MemoryStorage();
        try (Restoration restoration = Restoration.ofBackup(backup)) {
            restoration.restore(1, alone, "copy", restored);
        }

        for (int round = 1; round <= 2; round++) {
            try (var node = start(alone, restored, OTHER_WORDING)) {
                assertThat(node.propose(1L).join()).isEqualTo("you have " + (30 + round));
            }
        }
        assertThatThrownBy(() -> start(alone, restored, OTHER_WORDING, BONUS)).hasMessageContaining("other responses");
    }

    private static PaxosNode<Long, String> start(Membership alone, MemoryStorage storage, Trait... traits) {
        return PaxosNode.builder(new Bank(Set.of(traits)), Codec.int64(), Bank.RESPONSES)
                .member(1, alone)
                .storage(storage)
                .transport(NettyTransport.tcp())
                .start();
    }
}

package dev.multipaxos.codecs;

import static dev.multipaxos.codecs.ValueGenerator.describe;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.codecs.ValueGenerator.Kind;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.io.InputStream;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.cfg.PackageVersion;

/** Proposes generated values of generated types to a node. The build runs it with the oldest and newest Jackson. */
class GeneratedValuesTest {
    private static final long FIRST_SEED = Long.getLong("json.seed", 1);
    private static final int SEEDS = Integer.getInteger("json.seeds", 150);
    private static final int VALUES_PER_TYPE = 8;

    private record Describing(boolean isExact) implements StateMachine<Object, String> {
        @Override
        public String apply(Context at, Object command) {
            return describe(command, isExact);
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    static Codec<Object> codec(Kind kind) {
        return Json.codec(new TypeReference<Object>() {
            @Override
            public Type getType() {
                return kind.type();
            }
        });
    }

    @Test
    void theBuildSelectsTheVersionOfJackson() {
        String actual = PackageVersion.VERSION.toString();
        assertThat(actual).isEqualTo(System.getProperty("jackson.version", actual));
    }

    @Test
    @Tag("extended")
    void aCommandIsAppliedAsItWasProposedOrIsRefusedWithTheNameOfItsField() {
        List<String> faults = new ArrayList<>();
        for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            Kind kind = new ValueGenerator(seed).command();
            try (PaxosNode<Object, String> node = PaxosNode.builder(
                            new Describing(kind.isExact()), codec(kind), Codec.utf8())
                    .member(1, Membership.of("1=one:1"))
                    .storage(new MemoryStorage())
                    .transport(new LocalNetwork(seed).transport(1))
                    .start()) {
                for (int i = 0; i < VALUES_PER_TYPE; i++) {
                    Object command = kind.values().get();
                    String fault = fault(node, kind, command);
                    if (fault != null) {
                        faults.add("seed " + seed + ": " + describe(command, true) + fault);
                        break;
                    }
                }
            }
        }
        assertThat(faults).isEmpty();
    }

    private static @Nullable String fault(PaxosNode<Object, String> node, Kind kind, Object command) {
        try {
            String applied = node.propose(command).join();
            return applied.equals(describe(command, kind.isExact())) ? null : " was applied as " + applied;
        } catch (CompletionException e) {
            Throwable refusal = e.getCause();
            boolean isJustified = !kind.isExact()
                    && refusal instanceof PaxosException.NotExecuted
                    && refusal.toString().contains("content");
            return isJustified ? null : " failed: " + refusal;
        }
    }
}

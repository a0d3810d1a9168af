package dev.multipaxos.tools;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.StoreStatus;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.spi.EncryptionStatus;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code paxos rotate-keys}. */
@Command(
        name = "rotate-keys",
        sortOptions = false,
        abbreviateSynopsis = true,
        description =
                "Makes members rewrite their journal and snapshot files with their current storage key, one member at a time."
                        + " The keys do not encrypt a store, such as RocksDB or SQLite."
                        + " Add the new key first. Exit code 0: these members no longer need any other key.",
        footer = {"", "Example: ${ROOT-COMMAND-NAME} rotate-keys 1,2,3 --at db1:7001,db2:7001"})
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the fields
final class RotateKeysCommand implements Callable<Integer> {

    private static final long FIRST_WAIT_MILLIS = 500;

    @Parameters(arity = "1..*", paramLabel = "MEMBER", split = ",", description = "the ids of the members")
    private List<Integer> members;

    @Mixin
    private Connection connection;

    @Mixin
    private Output output;

    /** Instantiated by picocli. */
    RotateKeysCommand() {}

    @Override
    public Integer call() throws IOException {
        Cluster cluster = connection.cluster();
        return cluster.onTarget(target -> {
            target.requireNoGroup("rotate-keys");
            Operator operator = target.operator();
            ClusterSurvey survey = operator.survey(cluster.addresses(), id -> true);
            // Fail before any member has started its rotation.
            members.forEach(id -> Surveys.reached(Surveys.member(survey, id)));
            for (int id : members) {
                ClusterSurvey.Entry member = Surveys.member(survey, id);
                NodeStatus status = Objects.requireNonNull(member.status());
                print(id, rotate(operator, survey, member), status.storage().stores());
            }
            return 0;
        });
    }

    private static EncryptionStatus rotate(Operator operator, ClusterSurvey survey, ClusterSurvey.Entry member) {
        String address = member.reachedAt();
        NodeStatus status = member.status();
        CompletableFuture<EncryptionStatus> rotation = operator.finishKeyRotation(address);
        try {
            if (status != null && status.membership().isWitness()) {
                supplySnapshots(operator, survey, address, rotation);
            }
            return rotation.join();
        } catch (CompletionException e) {
            throw new CommandFailed(
                    CommandFailed.FAILED,
                    "member " + member.id() + " has not finished the key rotation, so keep its old keys: "
                            + Waits.reason(address, e));
        }
    }

    /**
     * Asks the leader for snapshots until the witness has finished its key rotation. A witness has no state machine, so
     * it cannot take snapshots itself. It can delete its old journal only after the leader has taken a snapshot that
     * covers that journal.
     */
    private static void supplySnapshots(
            Operator operator, ClusterSurvey survey, String witness, CompletableFuture<?> rotation) {
        for (long millis = FIRST_WAIT_MILLIS; !endsWithin(rotation, millis); millis *= 2) {
            int leader = operator.status(witness).join().leader();
            if (leader != 0) {
                operator.snapshot(Surveys.reached(Surveys.member(survey, leader)))
                        .join();
            }
        }
    }

    private static boolean endsWithin(CompletableFuture<?> rotation, long millis) {
        return rotation.handle((status, failure) -> true)
                .completeOnTimeout(false, millis, TimeUnit.MILLISECONDS)
                .join();
    }

    private void print(int member, EncryptionStatus status, List<StoreStatus> stores) throws IOException {
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                json.writeNumberProperty("member", member);
                json.writeStringProperty("currentKey", status.currentKey());
                json.writeEndObject();
            });
        } else {
            output.line("member " + member + ": " + status);
            stores.forEach(store -> output.line("   " + store));
        }
    }
}

package dev.multipaxos.tools;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.CursorStatus;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.wire.Names;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.client.FeedRequest;
import dev.multipaxos.work.CursorLimits;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code paxos cursors}. */
@Command(
        name = "cursors",
        sortOptions = false,
        abbreviateSynopsis = true,
        description = "Lists the cursors of the change feed, with their positions, lag and limits. For hosts,"
                + " --group selects the group.",
        subcommands = CursorsCommand.Delete.class,
        footer = {"", "Example: ${ROOT-COMMAND-NAME} cursors --at db1:7001,db2:7001"})
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class CursorsCommand implements Callable<Integer> {

    /** A line of the list. The lag in bytes is null if no member has reported it. */
    private record Row(
            ChangeFeed.Cursor cursor,
            long lagSlots,
            @Nullable Long lagBytes) {}

    @Mixin
    private Connection connection;

    @Mixin
    private Output output;

    /** Instantiated by picocli. */
    CursorsCommand() {}

    @Override
    public Integer call() throws IOException {
        Cluster cluster = connection.cluster();
        return cluster.onTarget(target -> {
            ClusterSurvey survey = survey(cluster, target);
            Map<String, Long> lagBytes = lagBytes(survey);
            List<Row> rows = cluster.onFeed(target, survey, feed -> {
                List<ChangeFeed.Cursor> cursors = feed.cursors().join();
                long endSlot = feed.end().join().slot();
                return cursors.stream()
                        .map(cursor ->
                                new Row(cursor, endSlot - cursor.position().slot(), lagBytes.get(cursor.name())))
                        .toList();
            });
            if (output.isJson()) {
                printJson(rows);
            } else {
                printTable(rows);
            }
            return 0;
        });
    }

    private static ClusterSurvey survey(Cluster cluster, Target target) throws IOException {
        if (target.isHosts()) {
            target.requireGroup("cursors");
        }
        return target.operator().survey(cluster.addresses(), id -> false);
    }

    /** {@return the lag of each cursor, as the healthiest member that knows the cursor reports it} */
    private static Map<String, Long> lagBytes(ClusterSurvey survey) {
        Map<String, Long> bytes = new HashMap<>();
        for (ClusterSurvey.Entry member : survey.responding()) {
            if (member.status() != null) {
                for (CursorStatus cursor : member.status().log().cursors()) {
                    bytes.putIfAbsent(cursor.name(), cursor.lagBytes());
                }
            }
        }
        return bytes;
    }

    private void printTable(List<Row> rows) {
        TextTable table = new TextTable("CURSOR", "POSITION", "LAG", "LAG SIZE", "LIMIT", "STATE");
        for (Row row : rows) {
            ChangeFeed.Cursor cursor = row.cursor();
            table.add(
                    PeerText.quoted(cursor.name()),
                    cursor.position().slot() + "/" + cursor.position().index(),
                    row.lagSlots(),
                    row.lagBytes() == null ? "" : size(row.lagBytes()),
                    size(cursor.retainedBytesMax()),
                    stateOf(row));
        }
        (rows.isEmpty() ? List.of("there are no cursors") : table.lines()).forEach(output::line);
    }

    private static String stateOf(Row row) {
        if (CursorLimits.isLost(row.cursor().isOverLimit(), row.lagSlots())) {
            return "older than the log, as after a restore";
        }
        return row.cursor().isOverLimit() ? "over its limit" : "within its limit";
    }

    private static String size(long bytes) {
        int power = (63 - Long.numberOfLeadingZeros(Math.max(1, bytes))) / 10;
        return power == 0
                ? bytes + " B"
                : String.format(Locale.ROOT, "%.1f %ciB", bytes / Math.pow(1024, power), "KMGTPE".charAt(power - 1));
    }

    private void printJson(List<Row> rows) throws IOException {
        output.json(json -> {
            json.writeStartObject();
            json.writeArrayPropertyStart("cursors");
            for (Row row : rows) {
                json.writeStartObject();
                json.writeStringProperty("name", row.cursor().name());
                json.writeNumberProperty("slot", row.cursor().position().slot());
                json.writeNumberProperty("index", row.cursor().position().index());
                json.writeNumberProperty("lagSlots", row.lagSlots());
                if (row.lagBytes() != null) {
                    json.writeNumberProperty("lagBytes", row.lagBytes());
                }
                json.writeNumberProperty("retainedBytesMax", row.cursor().retainedBytesMax());
                json.writeBooleanProperty("overLimit", row.cursor().isOverLimit());
                json.writeEndObject();
            }
            json.writeEndArray();
            json.writeEndObject();
        });
    }

    /** {@code paxos cursors delete}. */
    @Command(
            name = "delete",
            sortOptions = false,
            abbreviateSynopsis = true,
            description = "Deletes a cursor, so that the members no longer keep the log for it. Its consumer loses the"
                    + " changes that it has not read. Stop the consumer first, or it may create the cursor again.",
            footer = {"", "Example: ${ROOT-COMMAND-NAME} cursors delete search-index --at db1:7001,db2:7001"})
    static final class Delete implements Callable<Integer> {
        @ParentCommand
        private CursorsCommand parent;

        @Parameters(paramLabel = "CURSOR", description = "the exact name of the cursor")
        private String name;

        @Override
        public Integer call() throws IOException {
            try {
                Names.check("cursor", name, FeedRequest.NAME_BYTES_MAX);
            } catch (IllegalArgumentException e) {
                throw new CommandFailed(CommandFailed.USAGE, String.valueOf(e.getMessage()));
            }
            Cluster cluster = parent.connection.cluster();
            return cluster.onTarget(target -> {
                String described = "cursor " + PeerText.quoted(name) + target.ofGroup();
                if (!cluster.onFeed(target, survey(cluster, target), this::delete)) {
                    throw new CommandFailed(
                            CommandFailed.FAILED, "there is no " + described + ". 'paxos cursors' lists the cursors");
                }
                if (parent.output.isJson()) {
                    parent.output.json(json -> {
                        json.writeStartObject();
                        json.writeStringProperty("deleted", name);
                        json.writeEndObject();
                    });
                } else {
                    parent.output.line("deleted " + described);
                }
                return 0;
            });
        }

        private boolean delete(ChangeFeed<Bytes> feed) {
            return feed.deleteCursor(name).join();
        }
    }
}

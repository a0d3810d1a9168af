package dev.multipaxos.tools;

import dev.multipaxos.operator.Restoration;
import dev.multipaxos.operator.RestoredGroup;
import dev.multipaxos.storage.FileStorage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code paxos recover}. */
@Command(
        name = "recover",
        sortOptions = false,
        description = {
            "Recovers a cluster that has permanently lost a majority of its members. Shows the contents of"
                    + " the surviving members' directories. With --to, creates a member of a new cluster from the"
                    + " best directory. For hosts, each group is taken from its best surviving replica.",
            "Data that existed only on the lost members cannot be recovered. If you can bring back a majority, do that"
                    + " instead, because it loses no data."
        },
        footer = {
            "",
            "Example: paxos recover /var/lib/paxos",
            "         paxos recover /var/lib/paxos --to /var/lib/paxos-new --node 1 --members 1=new1:7001,2=new2:7001,3=new3:7001"
        })
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the options
final class RecoverCommand implements Callable<Integer> {

    private static final String KEEP =
            "Keep the old directories until you have checked the new cluster. Nodes started on"
                    + " them cannot join the new cluster";

    @Mixin
    private NewMember member;

    @Mixin
    private Output output;

    @Parameters(
            paramLabel = "DIRECTORY",
            arity = "1..*",
            description = "the directories of the surviving members, whose nodes must be stopped")
    private List<String> directories;

    @Option(names = "--group", paramLabel = "NAME", description = "for hosts: recover only this group")
    private @Nullable String group;

    @Option(
            names = "--store",
            paramLabel = "DIRECTORY",
            description =
                    "a survivor's RocksDB or SQL store, if it is no longer where the survivor last used it; repeat"
                            + " the option for several stores, in any order")
    private List<String> stores = new ArrayList<>();

    /** Instantiated by picocli. */
    RecoverCommand() {}

    @Override
    public Integer call() throws IOException {
        List<SurvivingReplica> survivors = new ArrayList<>();
        for (String directory : directories) {
            survivors.add(
                    SurvivingReplica.in(Setting.ofOption("DIRECTORY", directory).path(), member.keys()));
        }
        for (SurvivingReplica one : survivors) {
            for (SurvivingReplica other : survivors) {
                if (one.isOfOtherClusterThan(other)) {
                    throw new CommandFailed(
                            CommandFailed.USAGE,
                            other.directory() + " and " + one.directory() + " belong to different clusters");
                }
            }
        }
        if (survivors.get(0).isHost()) {
            return recoverHosts(survivors);
        }
        try (RecoverableStores found = stores(survivors)) {
            return recoverNodes(survivors, found);
        }
    }

    /** Uses a node that has as much data as the best one, and whose store, if it needs one, is usable. */
    private int recoverNodes(List<SurvivingReplica> survivors, RecoverableStores found) throws IOException {
        Map<SurvivingReplica, String> problems = new LinkedHashMap<>();
        Map<SurvivingReplica, String> shortfalls = new HashMap<>();
        for (SurvivingReplica survivor : survivors) {
            if (survivor.needsStore() || survivor.damaged() > 0) { // The scan cannot tell what such a directory yields.
                try (Restoration restoration = Restoration.ofSurvivor(storage(survivor), found)) {
                    survivor.opened(restoration);
                    shortfalls.put(survivor, restoration.shortfall());
                } catch (IOException e) {
                    problems.put(
                            survivor, survivor.directory() + ": " + found.withOriginalPaths(CommandFailed.text(e)));
                }
            }
        }
        SurvivingReplica source = survivors.stream()
                .filter(survivor -> !problems.containsKey(survivor))
                .sorted(Comparator.comparingInt(SurvivingReplica::damaged))
                .reduce((best, other) -> other.isBetterThan(best) ? other : best)
                .orElseThrow(() -> new CommandFailed(
                        CommandFailed.FAILED, String.join(System.lineSeparator(), problems.values())));
        problems.values().forEach(problem -> output.progress("WARNING: " + problem));
        survivors.stream()
                .filter(survivor -> !survivor.refusal().isEmpty())
                .forEach(survivor -> output.progress("WARNING: " + survivor.directory()
                        + " was rejected while its cluster was running: " + survivor.refusal()));
        String shortfall = survivors.stream()
                .filter(other -> other.chosenUpTo() > source.restorableUpTo()
                        || (problems.containsKey(other) && other.isBetterThan(source)))
                .map(other -> other.directory() + " had slots up to " + other.end()
                        + ", but the best source ends at slot " + source.restorableUpTo())
                .findFirst()
                .orElse(shortfalls.getOrDefault(source, ""));
        boolean isAccepted = shortfall.isEmpty() || member.allowsIncomplete();
        if (!member.isWanted()) {
            found.report(storeOptions(), output);
            printSurvivors(survivors, source, shortfall);
            return isAccepted ? 0 : CommandFailed.FAILED;
        } else if (!isAccepted) {
            throw new CommandFailed(
                    CommandFailed.FAILED,
                    "nothing was restored: " + shortfall + ". Use another copy if there is one, or accept the state up"
                            + " to slot " + source.restorableUpTo() + " (--allow-incomplete)");
        }
        try (Restoration restoration = Restoration.ofSurvivor(storage(source), found)) {
            found.report(storeOptions(), output);
            output.progress("recovering from the data of node " + source.node() + " in " + source.directory());
            member.configure(restoration, group);
            make(survivors, restoration);
        } catch (IOException e) {
            throw new CommandFailed(CommandFailed.FAILED, found.withOriginalPaths(CommandFailed.text(e)));
        }
        return 0;
    }

    private FileStorage storage(SurvivingReplica survivor) throws IOException {
        return member.storage(survivor.directory()).withSegmentBytes(survivor.segmentBytes());
    }

    private void make(List<SurvivingReplica> survivors, Restoration restoration) throws IOException {
        majorityAdvice(survivors, restoration).ifPresent(advice -> output.progress("WARNING: " + advice));
        member.make(restoration, KEEP, output);
    }

    private static Optional<String> majorityAdvice(List<SurvivingReplica> survivors, Restoration restoration)
            throws IOException {
        return 2 * survivors.size() > restoration.oldMembership().members().size()
                ? Optional.of("These " + (restoration.isOfHosts() ? "hosts" : "nodes")
                        + " are a majority of the old cluster. First try to start them,"
                        + " unless they have refused to start")
                : Optional.empty();
    }

    private List<Path> storeOptions() {
        List<Path> given = new ArrayList<>();
        for (String store : stores) {
            Path directory = Setting.ofOption("--store", store).path();
            if (!Files.isDirectory(directory)) {
                throw new CommandFailed(CommandFailed.USAGE, "--store: " + directory + " is not a directory");
            }
            given.add(directory);
        }
        return given;
    }

    private RecoverableStores stores(List<SurvivingReplica> survivors) throws IOException {
        List<Path> given = storeOptions();
        for (SurvivingReplica survivor : survivors) {
            Path database = survivor.directory().toRealPath().resolveSibling("sql"); // the layout of a SQL member
            if (RecoverableStores.isSql(database)) {
                given.add(database);
            }
        }
        return new RecoverableStores(given);
    }

    private int recoverHosts(List<SurvivingReplica> survivors) throws IOException {
        List<FileStorage> storages = new ArrayList<>();
        for (SurvivingReplica host : survivors) {
            storages.add(storage(host));
        }
        try (RecoverableStores found = stores(survivors);
                Restoration restoration = Restoration.ofSurvivingHosts(storages, found)) {
            found.report(storeOptions(), output);
            member.configure(restoration, group);
            if (member.isWanted()) {
                make(survivors, restoration);
                return 0;
            }
            printGroups(survivors, restoration);
            return member.accepts(restoration) ? 0 : CommandFailed.FAILED;
        }
    }

    private void printGroups(List<SurvivingReplica> survivors, Restoration restoration) throws IOException {
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                json.writeBooleanProperty("complete", restoration.shortfall().isEmpty());
                json.writeStringProperty("shortfall", restoration.shortfall());
                Output.writeTexts(json, "warnings", restoration.warnings());
                RestoredGroups.write(json, restoration);
                json.writeEndObject();
            });
            return;
        }
        survivors.forEach(host -> output.line(host.directory() + ": host " + host.node()
                + (host.damaged() == 0 ? "" : ", DAMAGED in " + host.damaged() + " places: see 'paxos verify'")));
        RestoredGroups.printProblems(restoration, output);
        Map<RestoredGroup.State, Long> counts = restoration.groups().stream()
                .collect(Collectors.groupingBy(RestoredGroup::state, TreeMap::new, Collectors.counting()));
        output.line("Groups: "
                + (counts.isEmpty()
                        ? "none"
                        : counts.entrySet().stream()
                                .map(count -> count.getValue() + " " + count.getKey())
                                .collect(Collectors.joining(", "))));
        // If any groups are UNCONFIRMED, the last warning lists them. Skip that warning, because those groups were
        // printed above.
        restoration.warnings().stream()
                .limit(restoration.warnings().size() - (counts.containsKey(RestoredGroup.State.UNCONFIRMED) ? 1 : 0))
                .forEach(warning -> output.line("WARNING: " + warning));
        if (!restoration.shortfall().isEmpty()) {
            output.line("INCOMPLETE: " + restoration.shortfall()
                    + (member.accepts(restoration) ? "" : "\nTo recover the rest, add --allow-incomplete"));
        }
        RestoredGroups.printConsistency(restoration, member.allowsDifferentMoments(), output);
        if (!restoration.inconsistency().isEmpty()) {
            output.line(
                    "INCONSISTENT: " + restoration.inconsistency() + ". To recover anyway, add --allow-inconsistent");
        }
        majorityAdvice(survivors, restoration).ifPresent(output::line);
        output.line("To recover, add --to DIRECTORY --node N --members 1=HOST:PORT,… for each host of a new cluster");
    }

    private void printSurvivors(List<SurvivingReplica> survivors, SurvivingReplica best, String shortfall)
            throws IOException {
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                json.writeArrayPropertyStart("directories");
                for (SurvivingReplica survivingReplica : survivors) {
                    json.writeStartObject();
                    json.writeStringProperty(
                            "directory", survivingReplica.directory().toString());
                    json.writeNumberProperty("node", survivingReplica.node());
                    json.writeNumberProperty("chosenUpTo", survivingReplica.chosenUpTo());
                    json.writeNumberProperty("votedUpTo", survivingReplica.end());
                    json.writeStringProperty("time", survivingReplica.time().toString());
                    json.writeNumberProperty("damaged", survivingReplica.damaged());
                    json.writeEndObject();
                }
                json.writeEndArray();
                json.writeNumberProperty("best", best.node());
                json.writeStringProperty("shortfall", shortfall);
                json.writeEndObject();
            });
            return;
        }
        for (SurvivingReplica survivingReplica : survivors) {
            output.line(survivingReplica.directory() + ": node " + survivingReplica.node() + ", chosen up to slot "
                    + survivingReplica.chosenUpTo()
                    + ", votes up to slot " + survivingReplica.end() + ", last command at " + survivingReplica.time()
                    + (survivingReplica.damaged() == 0
                            ? ""
                            : ", DAMAGED in " + survivingReplica.damaged() + " places: see 'paxos verify'"));
        }
        output.line("The best source is node " + best.node() + ". Commands acknowledged after " + best.time()
                + " may be lost if they were stored only on members that are not listed here");
        if (!shortfall.isEmpty()) {
            output.line("INCOMPLETE: " + shortfall + ". Recovering the rest needs --allow-incomplete");
        }
        if (survivors.size() > 1) {
            output.line("If these nodes are a majority of the old cluster, first try to start them,"
                    + " unless they have refused to start");
        }
        output.line("To recover from it, add --to DIRECTORY --node N --members 1=HOST:PORT,… for each member of"
                + " a new cluster");
    }
}

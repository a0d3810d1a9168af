package dev.multipaxos.tools;

import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which a restore creates one member of a new cluster, such as the member's id and directory. */
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the options
final class NewMember {

    @Option(
            names = "--to",
            paramLabel = "DIRECTORY",
            description = "the new member's directory, which must be empty or not exist yet")
    private @Nullable String to;

    @Option(names = "--node", paramLabel = "N", description = "the id of the new member")
    private int node;

    @Option(
            names = "--members",
            paramLabel = "N=HOST:PORT,…",
            description = "all members of the new cluster, separated by commas")
    private @Nullable String members;

    @Option(
            names = "--zones",
            paramLabel = "ZONES",
            description = "the new members' zones, such as 'east=1,2 west=3,4 north=5', or none; the default is"
                    + " the old cluster's zones")
    private @Nullable String zones;

    @Option(
            names = "--quorums",
            paramLabel = "ELECT,CHOOSE",
            description = "the new cluster's quorums, such as 3,2, or majority; the default is the old cluster's"
                    + " quorums")
    private @Nullable String quorums;

    @Option(
            names = "--founding",
            paramLabel = "NAME",
            description = "the name of the new cluster, which must be the same for all its members and never used"
                    + " before; by default a random name is generated and printed")
    private @Nullable String founding;

    @Option(
            names = "--alpha",
            paramLabel = "SLOTS",
            description = "the new cluster's Limits.alpha; the default is the old cluster's value")
    private @Nullable Integer alpha;

    @Option(
            names = "--keys",
            paramLabel = "FILE",
            description = "the keys that decrypt an encrypted backup or directory, and that encrypt the new directory")
    private @Nullable String keys;

    @Option(
            names = "--without-sessions",
            description = "end the old cluster's sessions as if they had timed out; use this for a copy that runs"
                    + " alongside the original")
    private boolean withoutSessions;

    @Option(
            names = "--allow-incomplete",
            description = "if slots are missing or damaged, restore the slots that precede them instead of failing")
    private boolean allowIncomplete;

    @Option(names = "--as", paramLabel = "NAME", description = "with --group: the group's name in the new cluster")
    private @Nullable String newName;

    @Option(
            names = "--map-hosts",
            paramLabel = "OLD=NEW,…",
            description = "for hosts: the new ids of the hosts of placed groups; the default is their old ids")
    private @Nullable String mapHosts;

    @Option(
            names = "--allow-different-moments",
            description = "for hosts: restore the groups even if they are from different moments, and so may have a"
                    + " state that never existed")
    private boolean allowDifferentMoments;

    @Option(
            names = "--allow-inconsistent",
            description = "for hosts: like --allow-different-moments, but also for the groups of paxos-ranges, where it"
                    + " can break transactions")
    private boolean allowInconsistent;

    /** Applies the options that control which data is restored. {@code group} is the value of {@code --group}. */
    void configure(Restoration restoration, @Nullable String group) throws IOException {
        if (withoutSessions) {
            restoration.withoutSessions();
        }
        if (allowIncomplete) {
            restoration.allowIncomplete();
        }
        if (allowDifferentMoments) {
            restoration.allowDifferentMoments();
        }
        if (allowInconsistent) {
            restoration.allowInconsistent();
        }
        if (mapHosts != null) {
            try {
                restoration.withHostMapping(mapping(mapHosts));
            } catch (PaxosException.InvalidConfiguration e) {
                throw new CommandFailed(CommandFailed.USAGE, "--map-hosts: " + e.getMessage());
            }
        }
        if (group == null && newName != null) {
            throw new CommandFailed(CommandFailed.USAGE, "--as renames one group: specify it with --group");
        } else if (group != null) {
            try {
                restoration.onlyGroup(group, newName == null ? group : newName);
            } catch (IllegalArgumentException e) {
                throw new CommandFailed(
                        CommandFailed.USAGE, (newName == null ? "--group: " : "--as: ") + e.getMessage());
            }
        }
    }

    /**
     * {@return whether the user wants to create a member} The result is true if any of {@code --to}, {@code --node} and
     * {@code --members} was given. Without any of them, the command only describes the data. One option is enough, so
     * that a user who forgets {@code --to} gets an error. A description could be mistaken for a finished restore.
     */
    boolean isWanted() {
        return to != null || members != null || node != 0;
    }

    /** {@return a {@link FileStorage} for the directory; the storage is encrypted if keys were given} */
    FileStorage storage(Path directory) {
        StorageKeys given = keys();
        return given == null ? FileStorage.at(directory) : FileStorage.at(directory, given);
    }

    /** {@return the keys of encrypted directories; null if none were given} */
    @Nullable
    StorageKeys keys() {
        return keys == null
                ? null
                : StorageKeys.file(Setting.ofOption("--keys", keys).path());
    }

    /** {@return the entries of the member list, ignoring extra spaces} */
    private static List<String> list(String typed) {
        return Stream.of(typed.replaceAll("\\s*([=:])\\s*", "$1").split("[,;\\s]+", -1))
                .filter(each -> !each.isEmpty())
                .toList();
    }

    private static Map<Integer, Integer> mapping(String typed) {
        Map<Integer, Integer> newIds = new HashMap<>();
        for (String pair : list(typed)) {
            String[] ids = pair.split("=", -1);
            if (!pair.matches("\\d{1,9}=\\d{1,9}")) {
                throw new CommandFailed(
                        CommandFailed.USAGE, "--map-hosts: '" + pair + "' is not a pair of ids, such as 4=1");
            } else if (newIds.put(Integer.valueOf(ids[0]), Integer.valueOf(ids[1])) != null) {
                throw new CommandFailed(CommandFailed.USAGE, "--map-hosts: host " + ids[0] + " is listed twice");
            }
        }
        return newIds;
    }

    /** Restores the member's directory and prints the next steps. */
    void make(Restoration restoration, String command, Output output) throws IOException {
        String place = to;
        if (place == null || members == null || node == 0) {
            throw new CommandFailed(
                    CommandFailed.USAGE,
                    "specify the member to create: --to DIRECTORY --node N --members" + " 1=HOST:PORT,2=HOST:PORT");
        }
        Path directory = Setting.ofOption("--to", place).path();
        String name = founding == null
                ? HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong())
                : founding;
        if (alpha != null) {
            restoration.withAlpha(alpha);
        }
        Membership membership;
        try {
            membership = QuorumLayout.apply(
                    Membership.of(list(members).toArray(String[]::new)), restoration.oldMembership(), zones, quorums);
            restoration.restore(node, membership, name, storage(directory));
        } catch (PaxosException.InvalidConfiguration e) {
            throw new CommandFailed(CommandFailed.USAGE, String.valueOf(e.getMessage()));
        }
        if (!restoration.trouble().isEmpty()) {
            output.progress("WARNING: " + restoration.trouble());
        }
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                json.writeStringProperty("directory", directory.toString());
                json.writeNumberProperty("node", node);
                json.writeNumberProperty("slot", restoration.slot());
                json.writeStringProperty("time", restoration.time().toString());
                json.writeStringProperty("founding", name);
                json.writeStringProperty("membership", QuorumLayout.expression(membership));
                json.writeBooleanProperty("complete", restoration.shortfall().isEmpty());
                RestoredGroups.write(json, restoration);
                json.writeEndObject();
            });
            return;
        }
        output.line(
                directory + (restoration.isOfHosts() ? ": host " : ": node ") + node + " of a new cluster, restored "
                        + (restoration.isOfHosts() ? "with " : "") + RestoredGroups.extent(restoration));
        RestoredGroups.printConsistency(restoration, true, output);
        output.line("The new cluster has " + QuorumLayout.describe(membership));
        if (founding == null && membership.members().size() > 1) {
            output.line("Create the other members in the same way, each with its own --node, and with" + " --founding "
                    + name);
        }
        String start = membership.members().size() == 1 ? "Start it" : "Then start all of them";
        output.line(start + " with cluster(…), or with fixed ids: member(" + node + ", "
                + QuorumLayout.expression(membership) + ")" + (alpha == null ? "" : ", Limits.alpha " + alpha) + ". "
                + command);
    }

    boolean allowsDifferentMoments() {
        return allowDifferentMoments || allowInconsistent;
    }

    boolean allowsIncomplete() {
        return allowIncomplete;
    }

    /** {@return whether the command-line options allow the restore despite any missing or inconsistent data} */
    boolean accepts(Restoration restoration) {
        return (allowIncomplete || restoration.shortfall().isEmpty())
                && (allowInconsistent || restoration.inconsistency().isEmpty())
                && (allowsDifferentMoments() || restoration.isConsistent());
    }
}

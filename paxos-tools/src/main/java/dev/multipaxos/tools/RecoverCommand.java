package dev.multipaxos.tools;

import dev.multipaxos.operator.Restoration;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code paxos recover}. */
@Command(
        name = "recover",
        sortOptions = false,
        description = {
            "For a cluster that has lost a majority of its members for good: tells what the directories of the others still hold, and with --to"
                    + " makes a member of a new cluster from the best of them.",
            "What only the lost members had is lost. If a majority can be had back, start it instead: then nothing is."
        },
        footer = {
            "",
            "Example: paxos recover /var/lib/paxos",
            "         paxos recover /var/lib/paxos --to /var/lib/paxos-new --node 1 --members 1=new1:7001,2=new2:7001,3=new3:7001"
        })
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the options
final class RecoverCommand implements Callable<Integer> {

    @Mixin
    private NewMember member;

    @Mixin
    private Output output;

    @Parameters(
            paramLabel = "DIRECTORY",
            arity = "1..*",
            description = "the directories of members that are left, of nodes that are stopped")
    private List<String> directories;

    /** Instantiated by picocli. */
    RecoverCommand() {}

    @Override
    public Integer call() throws IOException {
        List<Survivor> survivors = new ArrayList<>();
        for (String directory : directories) {
            survivors.add(Survivor.in(Setting.ofOption("DIRECTORY", directory).path(), member.keys()));
        }
        Survivor best = survivors.get(0);
        for (Survivor survivor : survivors) {
            if (survivor.isOfOtherClusterThan(best)) {
                throw new CommandFailed(
                        CommandFailed.USAGE,
                        survivor.directory() + " and " + best.directory() + " are of different clusters");
            }
            best = survivor.isBetterThan(best) ? survivor : best;
        }
        if (member.isWanted()) {
            try (Restoration restoration = Restoration.ofSurvivor(member.storage(best.directory()))) {
                output.progress("going on with what node " + best.node() + " has, in " + best.directory());
                member.make(
                        restoration,
                        "Keep the old directories until you have checked the new cluster. Nodes that are started on them stay outside",
                        output);
            }
        } else {
            tell(survivors, best);
        }
        return 0;
    }

    private void tell(List<Survivor> survivors, Survivor best) throws IOException {
        if (output.isJson()) {
            output.json(json -> {
                json.writeStartObject();
                json.writeArrayFieldStart("directories");
                for (Survivor survivor : survivors) {
                    json.writeStartObject();
                    json.writeStringField("directory", survivor.directory().toString());
                    json.writeNumberField("node", survivor.node());
                    json.writeNumberField("chosenUpTo", survivor.chosenUpTo());
                    json.writeNumberField("votedUpTo", survivor.end());
                    json.writeStringField("time", survivor.time().toString());
                    json.writeNumberField("damaged", survivor.damaged());
                    json.writeEndObject();
                }
                json.writeEndArray();
                json.writeNumberField("best", best.node());
                json.writeEndObject();
            });
            return;
        }
        for (Survivor survivor : survivors) {
            output.line(survivor.directory() + ": node " + survivor.node() + ", chosen up to slot "
                    + survivor.chosenUpTo() + ", votes up to slot " + survivor.end() + ", the last command of "
                    + survivor.time()
                    + (survivor.damaged() == 0
                            ? ""
                            : ", DAMAGED in " + survivor.damaged() + " places: see 'paxos verify'"));
        }
        output.line("The best is that of node " + best.node() + ". Commands that were answered after " + best.time()
                + " may be lost, if only members that are not among these had them");
        output.line(
                "To go on with it, add --to DIRECTORY --node N --members 1=HOST:PORT,… for each member of a new cluster");
    }
}

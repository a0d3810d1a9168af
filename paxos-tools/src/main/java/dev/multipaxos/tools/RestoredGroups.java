package dev.multipaxos.tools;

import dev.multipaxos.operator.Restoration;
import dev.multipaxos.operator.RestoredGroup;
import dev.multipaxos.operator.format.GroupNames;
import java.util.Comparator;
import java.util.List;
import tools.jackson.core.JsonGenerator;

/** Prints the outcome for each group when hosts are restored from a backup or recovered from surviving directories. */
final class RestoredGroups {

    private RestoredGroups() {}

    /** {@return how much is restored, and up to which time} */
    static String extent(Restoration restoration) {
        List<RestoredGroup> groups = restoration.groups().stream()
                .filter(group -> group.state() != RestoredGroup.State.LOST)
                .toList();
        String what = !restoration.isOfHosts()
                ? "up to slot " + restoration.slot() + ", "
                : groups.size() == 1
                        ? GroupNames.quote(groups.get(0).name()) + " up to slot " + restoration.slot() + ", "
                        : groups.size() + " groups, up to ";
        return what + restoration.time();
    }

    /** Prints a line for each group that is not complete, the worst first. */
    static void printProblems(Restoration restoration, Output output) {
        restoration.groups().stream()
                .filter(group -> group.state() != RestoredGroup.State.COMPLETE)
                .sorted(Comparator.comparing(RestoredGroup::state).reversed().thenComparing(RestoredGroup::name))
                .forEach(group ->
                        output.line(GroupNames.quote(group.name()) + ": " + group.state() + ", " + group.remark()));
    }

    static void printConsistency(Restoration restoration, boolean isAllowed, Output output) {
        if (!restoration.isConsistent()) {
            boolean needsOption = !isAllowed && restoration.inconsistency().isEmpty(); // Ranges have their own.
            output.line("Each group is correct by itself, but the groups may be from different moments"
                    + (needsOption ? ". To accept that, add --allow-different-moments" : ""));
        }
    }

    /** Adds the JSON fields that describe the groups. Adds nothing for standalone nodes. */
    static void write(JsonGenerator json, Restoration restoration) {
        if (!restoration.isOfHosts()) {
            return;
        }
        json.writeBooleanProperty("consistent", restoration.isConsistent());
        json.writeStringProperty("inconsistency", restoration.inconsistency());
        json.writeArrayPropertyStart("groups");
        for (RestoredGroup group : restoration.groups()) {
            json.writeStartObject();
            json.writeStringProperty("name", group.name());
            json.writeStringProperty("type", group.type());
            json.writeStringProperty("state", group.state().name());
            json.writeNumberProperty("slot", group.slot());
            json.writeStringProperty("time", group.time().toString());
            json.writeStringProperty("remark", group.remark());
            json.writeEndObject();
        }
        json.writeEndArray();
    }
}

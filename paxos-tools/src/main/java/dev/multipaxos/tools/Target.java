package dev.multipaxos.tools;

import dev.multipaxos.operator.Operator;
import dev.multipaxos.wire.PeerText;
import org.jspecify.annotations.Nullable;

/**
 * What a command addresses: standalone nodes, a whole cluster of hosts, or one group of such a cluster.
 *
 * @param operator sends the command's requests. For a whole cluster of hosts, they go to the catalog. Otherwise they go
 *     to the standalone nodes or to the selected group
 * @param isHosts whether the members are hosts
 * @param group the name of the selected hosted group; null if there is none
 */
record Target(Operator operator, boolean isHosts, @Nullable String group) {

    boolean isWholeHostCluster() {
        return isHosts && group == null;
    }

    /** {@return the id by which users know a member} The member of a hosted group is known by the id of its host. */
    int id(int member) {
        return group == null ? member : Operator.hostOf(member);
    }

    /** {@return a member's name in a message, such as {@code member 2} or {@code host 2}} */
    String name(int member) {
        return (isHosts ? "host " : "member ") + id(member);
    }

    /** {@return a phrase that names the group in a message, such as " of the catalog"; empty for standalone nodes} */
    String ofGroup() {
        return !isHosts ? "" : group == null ? " of the catalog" : " of group " + PeerText.quoted(group);
    }

    /** Fails if {@code --group} selects a hosted group. Used by commands that apply to whole hosts. */
    void requireNoGroup(String command) {
        if (group != null) {
            throw new CommandFailed(CommandFailed.USAGE, command + " applies to all groups of a host: omit --group");
        }
    }

    /** Fails unless the members are hosts. */
    void requireHosts(String command) {
        if (!isHosts) {
            throw new CommandFailed(
                    CommandFailed.USAGE, command + " is only for hosts, but the members are standalone nodes");
        }
    }

    /** {@return the name of the selected group} Fails unless {@code --group} selects a hosted group. */
    String requireGroup(String command) {
        requireHosts(command);
        if (group == null) {
            throw new CommandFailed(CommandFailed.USAGE, command + " needs the name of a group: specify --group");
        }
        return group;
    }
}

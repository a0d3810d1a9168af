package dev.multipaxos.operator.restore;

import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Voter;
import dev.multipaxos.wire.BootstrapConfig;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Tracks the membership of the old cluster by applying the membership changes in the restored slots. */
public final class RestoredMembership implements RestoreSource.Visitor {
    private final BootstrapConfig bootstrapConfig;
    private Register register;

    /** Starts from the membership state of a snapshot, or from the initial members if that state is null. */
    public RestoredMembership(BootstrapConfig bootstrapConfig, @Nullable Register snapshot) {
        this.bootstrapConfig = bootstrapConfig;
        this.register = snapshot != null
                ? snapshot
                : Register.founded(new Configuration(
                        new Quorums(bootstrapConfig.voters(), bootstrapConfig.phase1(), bootstrapConfig.phase2()),
                        bootstrapConfig.members().stream()
                                .map(member -> new Voter(member.node(), 0, member.zone()))
                                .toList()));
    }

    @Override
    public boolean chosen(Record.Chosen slot) {
        register = register.after(slot.slot(), slot.value());
        return true;
    }

    /** {@return the members with their zones and quorums, and with empty addresses} */
    public Membership membership() {
        Configuration configuration = register.members();
        List<Member> members = configuration.voters().stream()
                .map(voter -> new Member(voter.node(), "", voter.zone()))
                .toList();
        Quorums quorums = configuration.quorums();
        // If the application specified the quorums explicitly, keep them even if they are majorities. Otherwise the
        // bootstrap configuration would change.
        boolean wasNamed =
                register.version() == 0 && bootstrapConfig.quorumSystem().equals("flexible");
        return wasNamed || !quorums.equals(Quorums.majority(quorums.voters()))
                ? Membership.of(members).withQuorums(quorums.phase1(), quorums.phase2())
                : Membership.of(members);
    }
}

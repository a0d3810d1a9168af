package dev.multipaxos.core;

/**
 * Creates the membership objects that the protocol roles need. The objects describe a cluster that still has its
 * initial members.
 */
final class InitialMembers {

    private InitialMembers() {}

    static Members members(int self, Parameters parameters, Configuration founders) {
        return new Members(self, 0, parameters, Register.founded(founders), 0, seat -> {});
    }

    /** {@return a learner with an empty log} */
    static Learner learner(Members members) {
        return new Learner(new ReplicatedLog(16, 0), members, Durable.EMPTY);
    }

    /** {@return a voter set with all members of a configuration} The members are indexed in the order of their ids. */
    static VoterSet voterSet(Configuration founders) {
        return new VoterSet((1L << founders.size()) - 1, founders.quorums());
    }
}

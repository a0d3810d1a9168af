package dev.multipaxos.runtime.calls;

/** The stage that limits a leader's rate of commands. */
public enum Bottleneck {
    CHECK("the codec, the authorizer and admit can check"),
    APPLY("the state machine can apply"),
    COMMIT("the disks and links can commit");

    private final String limit;

    Bottleneck(String limit) {
        this.limit = limit;
    }

    /** {@return the cause of an overload, as a part of a sentence} */
    public String describe() {
        return "more commands arrive than " + limit + ", so the excess is refused";
    }
}

package dev.multipaxos.runtime.status;

import dev.multipaxos.NodeHealth.Reason;

/** What a health rule has found. Applications see it as a {@link dev.multipaxos.NodeHealth.Problem}. */
public record Finding(Reason reason, String what, String advice) {}

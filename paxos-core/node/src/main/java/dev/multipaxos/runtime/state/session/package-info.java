/**
 * Deduplicates commands by tracking the applied commands of each session and their results. This state derives
 * only from the log, so it is the same on every member. Start with {@link
 * dev.multipaxos.runtime.state.session.Sessions}.
 * <p>Owned by the apply thread. Callers check each command first, apply it only if the check allows it, and record its
 * result before checking the next command.
 */
@NullMarked
package dev.multipaxos.runtime.state.session;

import org.jspecify.annotations.NullMarked;

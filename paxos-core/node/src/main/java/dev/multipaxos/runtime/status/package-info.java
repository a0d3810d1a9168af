/**
 * Internal: the rules that judge a status. They derive the health of a member, whether it is safe to stop, and the
 * verdict on a cluster with which {@code paxos status} and the live page begin. The other folders only collect the
 * facts. Start with {@link dev.multipaxos.runtime.status.Diagnosis}.
 */
@NullMarked
package dev.multipaxos.runtime.status;

import org.jspecify.annotations.NullMarked;

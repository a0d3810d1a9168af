/** Internal: decides how a member starts, who belongs to the cluster, and who leads it. */
@NullMarked
package dev.multipaxos.runtime.cluster;

import org.jspecify.annotations.NullMarked;

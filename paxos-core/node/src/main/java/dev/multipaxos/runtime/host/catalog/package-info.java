/** The catalog: the replicated state that lists the hosts and groups, and where each group runs. */
@NullMarked
package dev.multipaxos.runtime.host.catalog;

import org.jspecify.annotations.NullMarked;

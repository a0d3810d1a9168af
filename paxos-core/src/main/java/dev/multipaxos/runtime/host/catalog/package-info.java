/** The catalog: the replicated state that says which hosts and groups there are, and where each group runs. */
@NullMarked
package dev.multipaxos.runtime.host.catalog;

import org.jspecify.annotations.NullMarked;

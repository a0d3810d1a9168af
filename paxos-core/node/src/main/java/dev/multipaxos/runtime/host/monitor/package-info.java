/** Internal. Condenses the status and the warnings of thousands of groups into what an operator can read. */
@NullMarked
package dev.multipaxos.runtime.host.monitor;

import org.jspecify.annotations.NullMarked;

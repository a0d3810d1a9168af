/** Internal: what all other folders need. It has the settings, the parts of an event loop, and the meters. */
@NullMarked
package dev.multipaxos.runtime.base;

import org.jspecify.annotations.NullMarked;

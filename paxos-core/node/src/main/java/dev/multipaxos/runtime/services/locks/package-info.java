/** The service of a group that serves requests to its lock table. */
@NullMarked
package dev.multipaxos.runtime.services.locks;

import org.jspecify.annotations.NullMarked;

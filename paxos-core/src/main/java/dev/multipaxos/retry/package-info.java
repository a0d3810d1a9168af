/** The delays between retries, shared by the library's modules. Internal to this library. */
@NullMarked
package dev.multipaxos.retry;

import org.jspecify.annotations.NullMarked;

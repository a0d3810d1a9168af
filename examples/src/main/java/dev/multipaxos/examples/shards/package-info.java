/** Groups that keep their data in their own files, on hosts that the application chooses. */
@NullMarked
package dev.multipaxos.examples.shards;

import org.jspecify.annotations.NullMarked;

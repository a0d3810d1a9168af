/** A member that runs under a service manager or Kubernetes. */
@NullMarked
package dev.multipaxos.examples.container;

import org.jspecify.annotations.NullMarked;

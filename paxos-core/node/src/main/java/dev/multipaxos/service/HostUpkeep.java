package dev.multipaxos.service;

import java.util.List;

/**
 * Describes the work that hosts do for their own groups through client connections, such as splitting ranges. A host
 * finds this interface on the factory of a group type. Any thread may call the methods, which must not block.
 */
public interface HostUpkeep {

    /** {@return whether a caller with a member's certificate needs no permission to propose to and read a group} */
    boolean maintains(String group);

    /** {@return a sentence for each piece of this host's work that keeps failing, for the host's health} */
    List<String> problems();
}

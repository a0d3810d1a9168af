package dev.multipaxos.runtime.calls;

/** The events that calls deliver to the event loop. All methods run on the loop's thread. */
public interface CallEvents {

    /** Handles a command that the application proposes. */
    void onPropose(ProposeCall<?> call);

    /** Handles a read by the application. */
    void onRead(ReadCall<?> call);

    /** Registers the application's watch for changes. */
    void onWatch(WatchCall<?> watch);

    /** Handles the application's request for a snapshot. */
    void onSnapshotWanted(SnapshotCall call);

    /** Handles the application's request for a membership change. */
    void onMembersWanted(ChangeCall call);

    /** Handles the application's request for a leadership transfer. */
    void onTransferLeadership(TransferLeadershipCall call);

    /** Handles the application's request to inspect the last slots. */
    void onSlotsWanted(SlotsCall call);

    /** {@return the tracker of pending proposals, which must be notified when this node's session is opened or lost} */
    PendingProposals proposals();

    /** {@return the sender of the services' requests to the leader} */
    LeaderCalls leaderCalls();

    /** Handles commands whose validation has finished. */
    void onChecked(CommandCheck.Checked commands);

    /** Sends a frame to a client. */
    void onClientReply(ClientOutcomes.ClientReply reply);

    /** Disconnects a client whose responses exceeded the buffer limit. */
    void onClientLost(ClientOutcomes.ClientLost client);
}

package dev.multipaxos.testkit.sim;

import java.util.List;

/** Bugs in the handling of slow links, slow members and overload. */
final class FlowMutants {

    private static final String LINKS = "testkit.sim.LinkEfficiencyTest.";
    private static final String LATENCY = "testkit.sim.LatencyEfficiencyTest.";
    private static final String FAULTS = "testkit.sim.FaultEfficiencyTest.";
    private static final String MEMBERS = "testkit.sim.SlowMemberEfficiencyTest.";
    private static final String OVERLOAD = "testkit.sim.OverloadEfficiencyTest.";
    private static final String HEALTH =
            "testkit.sim.ApplyHealthTest.a_member_reports_and_logs_that_its_own_state_machine_hangs";
    private static final String PIPE = "transport.netty.server.RelayPipeTest."
            + "requests_keep_their_sessions_sequence_numbers_and_order_while_the_member_is_congested";
    private static final String RELAYS = "transport.netty.RelayTest.";

    private FlowMutants() {}

    static List<Mutant> links() {
        return List.of(
                Mutant.core(
                                "Members",
                                "CORE_MEASURES_TIME",
                                "the core derives a timeout from the machine's clock instead of from its inputs",
                                "responseTicks = Math.max(0, ticks);",
                                "responseTicks = ticks + new java.util.Random(System.nanoTime()).nextInt(8);")
                        .foundBy(LINKS + "a_seed_determines_a_run_although_timeouts_follow_measurements"),
                Mutant.runtime(
                                "replication/peer/LinkState",
                                "SILENT_LOSS_IS_PERMANENT",
                                "a value is sent again only if its connection was replaced",
                                "return (!isLong || longFrames.isAcknowledgedSince(dueNanos)) && shortOnesSettled;",
                                "return false;")
                        .foundBy(FAULTS + "commands_succeed_although_frames_are_lost_silently"),
                Mutant.runtime(
                                "replication/peer/LinkState",
                                "DELAY_COUNTS_AS_LOSS",
                                "a value is sent again while its first copy is still in transit",
                                "return (!isLong || longFrames.isAcknowledgedSince(dueNanos)) && shortOnesSettled;",
                                "return nowNanos - dueNanos >= 0;")
                        .foundBy(LINKS + "a_follower_receives_each_command_about_once"),
                Mutant.sender(
                                "FlightWindow",
                                "LATENCY_NEVER_EXPIRES",
                                "a busy leader never learns that the round trip has risen",
                                "return hasRoom && !isDraining;",
                                "return hasRoom;")
                        .foundBy(LATENCY + "a_busy_leader_learns_that_the_round_trip_has_risen_and_fallen"),
                Mutant.sender(
                                "FlightWindow",
                                "QUEUE_COUNTS_AS_LATENCY",
                                "a window takes its own queue for latency, and enlarges that queue",
                                "latency.add(nanos, wasAlone);",
                                "latency.add(nanos, true);")
                        .foundBy(LATENCY + "a_narrow_link_keeps_a_short_queue"),
                Mutant.core(
                                "Lease",
                                "ESTIMATE_LENGTHENS_LEASE",
                                "a leader relies on its lease for longer when its members respond slowly",
                                "oldest + parameters.leaseUseNanos()",
                                "oldest + parameters.leaseUseNanos() + members.responseTicks() * 30_000_000L")
                        .foundBy(LINKS + "a_long_round_trip_does_not_lengthen_a_lease"),
                Mutant.core(
                                "Parameters",
                                "ESTIMATE_SHORTENS_TIMEOUT",
                                "a short round trip lowers the election timeout below the configured one",
                                "Math.min(election + Math.max(",
                                "Math.min(5 * heartbeat + Math.max(")
                        .foundBy(LINKS + "a_short_round_trip_does_not_shorten_the_configured_election_timeout"));
    }

    static List<Mutant> fitness() {
        return List.of(
                Mutant.runtime(
                                "cluster/leadership/LeaderFitness",
                                "SLOWNESS_IS_ABSOLUTE",
                                "a slow leader leaves although the other members are just as slow",
                                "case APPLY_SLOW -> FitnessRules.appliesSlower(own, other);",
                                "case APPLY_SLOW -> own.apply().isHeavy();")
                        .foundBy(MEMBERS + "the_leader_stays_when_all_members_are_equally_slow"),
                Mutant.runtime(
                                "cluster/leadership/LeaderFitness",
                                "EXPENSIVE_COMMAND_IS_HANG",
                                "a leader leaves during a command that takes just as long on every member",
                                "overtakenNanos >= 2 * rules.periodNanos() && rules.applyHangs(own, other)",
                                "rules.hangs(own)")
                        .foundBy(MEMBERS + "the_leader_stays_during_one_expensive_command"),
                Mutant.runtime(
                                "cluster/leadership/AdmissionControl",
                                "UNFIT_NEVER_LEADS",
                                "a member whose state machine hangs does not lead even if no other member can",
                                "boolean may = !isWitness &&",
                                "boolean may = parts.fitness().stallNanos() < hangNanos && !isWitness &&")
                        .foundBy(MEMBERS + "an_unfit_member_leads_when_no_other_can"),
                Mutant.runtime(
                                "cluster/leadership/TransferRateLimit",
                                "TRANSFERS_UNLIMITED",
                                "the leadership moves as often as another member looks better",
                                "count == 0 || nowNanos - lastNanos >= pauseNanos()",
                                "true")
                        .foundBy(MEMBERS + "leadership_does_not_chase_a_slowness_that_keeps_moving"),
                Mutant.runtime(
                                "state/execution/ApplyStall",
                                "HEALTH_NEEDS_APPLY_THREAD",
                                "the apply thread measures its own stall, so health misses a hang",
                                "long nanos = nowNanos - (",
                                "long nanos = progress - (")
                        .foundBy(HEALTH),
                Mutant.runtime(
                                "node/NodeAssembly",
                                "HEALTH_LOG_NEEDS_APPLY_THREAD",
                                "the health log gets its data from the apply thread, so a hang is not logged",
                                "() -> group.status().health()",
                                """
                                new java.util.function.Supplier<dev.multipaxos.NodeHealth>() {
                                    private volatile dev.multipaxos.NodeHealth last;

                                    public dev.multipaxos.NodeHealth get() {
                                        parts.apply().run(() -> last = group.status().health());
                                        return last == null ? group.status().health() : last;
                                    }
                                }
                                """)
                        .foundBy(HEALTH),
                Mutant.runtime(
                                "base/monitoring/HealthLog",
                                "HEALTH_LOG_NEEDS_LOOP",
                                "only the event loop writes the health log, so a disk that blocks it is not logged",
                                ".expiryTimer(",
                                ".timer(")
                        .foundBy("testkit.HungDisksTest.the_journal_thread_logs_a_hung_disk_in_place_of_the_loop"));
    }

    static List<Mutant> overload() {
        return List.of(
                Mutant.runtime(
                                "calls/CommandQueue",
                                "OVERLOADED_BUT_LOGGED",
                                "the leader proposes a forwarded command that it has refused as overloaded",
                                "refuser.accept(uncount(entry));",
                                "refuser.accept(entry);\n        urgent.add(entry);")
                        .foundBy(OVERLOAD
                                + "a_refused_command_is_never_applied_although_frames_are_lost_and_leaders_change"),
                Mutant.sender(
                                "SessionSender",
                                "RETRY_IS_OVERLOADED",
                                "a command fails as overloaded although an earlier copy may be in the log",
                                "if (call.mayHaveBeenApplied(Evidence.NONE)) {\n            resend(",
                                "if (false) {\n            resend(")
                        .foundBy(OVERLOAD
                                + "a_refused_command_is_never_applied_although_frames_are_lost_and_leaders_change"),
                Mutant.sender(
                                "ClientPort",
                                "CLIENT_RETRY_IS_OVERLOADED",
                                "a client reports a refused retry as overloaded although the first copy is in the log",
                                "sender.onOverloaded(call, LEADER_OVERLOADED);",
                                "sender.fail(call, new PaxosException.Overloaded(LEADER_OVERLOADED));")
                        .foundBy("transport.netty.OverloadedRetryTest."
                                + "a_command_whose_first_copy_is_in_the_log_outlasts_the_refusal_of_its_retry"),
                Mutant.sender(
                                "OverloadRule",
                                "BURST_IS_OVERLOAD",
                                "a caller refuses a burst whose commands would meet their deadlines",
                                "oldestWaitNanos >= timeoutNanos / 2 && count > (double) served * timeoutNanos",
                                "count > (double) served * PERIOD_NANOS")
                        .foundBy(OVERLOAD + "a_long_surge_that_fits_its_deadlines_completes"));
    }

    static List<Mutant> relays() {
        return List.of(
                Mutant.netty(
                                "server/RelayPipe",
                                "RELAY_REORDERS",
                                "a relay postpones a request during congestion, and later requests overtake it",
                                "idleIntervals = 0;",
                                """
                                idleIntervals = 0;
                                if (!other.isWritable()) {
                                    other.eventLoop().schedule(() -> other.writeAndFlush(bytes), 1, TimeUnit.SECONDS);
                                    return;
                                }
                                """)
                        .foundBy(PIPE),
                Mutant.netty(
                                "server/RelayPipe",
                                "RELAY_ALTERS_REQUESTS",
                                "a relay changes the bytes that carry a request's session and sequence number",
                                "(ByteBuf) bytes, memory",
                                "((ByteBuf) bytes).setLong(5, 1).setLong(13, 1), memory")
                        .foundBy(PIPE),
                Mutant.netty(
                                "server/InboundConnections",
                                "RELAY_HIDES_CALLER",
                                "the authorizer does not see the name of a relayed client",
                                "new Caller(name, authorizer)",
                                "new Caller(\"\", authorizer)")
                        .foundBy(RELAYS + "the_requested_member_sees_the_original_client_and_its_frames_in_order"),
                Mutant.netty(
                                "server/InboundConnections",
                                "ANYBODY_VOUCHES",
                                "a certificate that belongs to no member can vouch for a client",
                                "!members.includes(relay)",
                                "false")
                        .foundBy(RELAYS + "only_the_certificate_of_a_current_member_can_vouch"),
                Mutant.netty(
                                "server/AcceptedConnection",
                                "RELAYED_CLIENT_VOUCHES",
                                "a relayed client can replace its identity on the relay's connection",
                                "if (!acceptsRelayedCaller) {",
                                "if (sender != null) {")
                        .foundBy(RELAYS + "a_relayed_client_cannot_vouch_on_the_connection_of_its_relay"),
                Mutant.netty(
                                "server/Relay",
                                "RELAYS_LOOP",
                                "a relayed connection can be relayed again",
                                "hello.asRelayed()",
                                "hello")
                        .foundBy(RELAYS + "a_connection_is_not_relayed_twice_even_if_the_addresses_form_a_cycle"));
    }
}

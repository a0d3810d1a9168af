------------------------------ MODULE Witness -------------------------------
(* Which slots a witness may discard (docs/internals/membership.md). A witness votes and      *)
(* keeps the log like other members. It has no state machine, so it takes no snapshots and    *)
(* stores those of other members instead. Paxos itself is not modelled: slots are chosen      *)
(* (committed) in ascending order, each when a majority has it on disk. A node may fetch a    *)
(* slot or a snapshot at any time, or never. Disks lose no data; the invariant covers the     *)
(* loss of a minority of them.                                                                *)
EXTENDS Naturals, FiniteSets

CONSTANTS
  Full,       \* members with a state machine
  Witnesses,  \* members without a state machine
  MaxSlot,
  \* --- switch: TRUE is the design ---
  KeepsFirst  \* a witness discards only slots that its stored snapshot covers, not all slots it has read

Nodes == Full \cup Witnesses
Slots == 1..MaxSlot

VARIABLES
  chosen, \* the longest chosen prefix
  log,    \* [Nodes -> SUBSET Slots] the slots on the node's disk
  snap    \* [Nodes -> 0..MaxSlot] the last slot of the snapshot on the node's disk
vars == <<chosen, log, snap>>

Max(S) == CHOOSE x \in S : \A y \in S : x >= y
Majority(Q) == 2 * Cardinality(Q) > Cardinality(Nodes)
Read(n) == Max({p \in 0..chosen : p >= snap[n] /\ \A s \in (snap[n] + 1)..p : s \in log[n]})

Init == chosen = 0 /\ log = [n \in Nodes |-> {}] /\ snap = [n \in Nodes |-> 0]

Choose(Q) ==
  /\ chosen < MaxSlot /\ Majority(Q)
  /\ chosen' = chosen + 1
  /\ log' = [n \in Nodes |-> IF n \in Q THEN log[n] \cup {chosen + 1} ELSE log[n]]
  /\ UNCHANGED snap

Fetch(n, m, s) ==
  /\ s <= chosen /\ s \in log[m] /\ s > snap[n]
  /\ log' = [log EXCEPT ![n] = @ \cup {s}]
  /\ UNCHANGED <<chosen, snap>>

TakeSnapshot(n) ==
  /\ n \in Full
  /\ snap' = [snap EXCEPT ![n] = Read(n)]
  /\ UNCHANGED <<chosen, log>>

\* A lagging member restores its state machine from the snapshot; a witness only stores it.
FetchSnapshot(n, m) ==
  /\ snap[m] > snap[n]
  /\ snap' = [snap EXCEPT ![n] = snap[m]]
  /\ UNCHANGED <<chosen, log>>

Trim(n) ==
  LET upTo == IF KeepsFirst \/ n \in Full THEN snap[n] ELSE Read(n) IN
  /\ log' = [log EXCEPT ![n] = {s \in @ : s > upTo}]
  /\ UNCHANGED <<chosen, snap>>

Next ==
  \/ \E Q \in SUBSET Nodes : Choose(Q)
  \/ \E n, m \in Nodes, s \in Slots : Fetch(n, m, s)
  \/ \E n \in Nodes : TakeSnapshot(n) \/ Trim(n)
  \/ \E n, m \in Nodes : FetchSnapshot(n, m)

Spec == Init /\ [][Next]_vars

\* After the permanent loss of any minority, the rest have all chosen slots and at least one state machine.
Recoverable ==
  \A A \in SUBSET Nodes : Majority(A) =>
    /\ A \cap Full # {}
    /\ \A s \in (Max({snap[n] : n \in A}) + 1)..chosen : \E n \in A : s \in log[n]
=============================================================================

------------------------------ MODULE Members ------------------------------
(* Member identity: node ids, their stores (data directories), and a node's knowledge of      *)
(* membership changes (docs/internals/membership.md). The log is that of MultiPaxosReconfig,  *)
(* without clearing and the watermark. In addition:                                           *)
(*  - 31 and 32 are two stores of node 3, as after a wiped disk, a duplicate process or a     *)
(*    wrong path. Both run, respond to all nodes, and use the same ballots.                   *)
(*  - The register is the membership according to the chosen (committed) prefix. It ignores   *)
(*    invalid changes.                                                                        *)
(*  - A released store may be wiped, and then sends no more messages.                         *)
EXTENDS Naturals, FiniteSets

CONSTANTS
  Stores, C0, Targets, MaxSlot, Alpha,
  Owner,          \* [proposer -> store]
  Bal,            \* [proposer -> ballot]; equal only for two stores of one node
  Changers,       \* proposers that may propose a change
  WipeOn,
  \* --- switches: TRUE is the design ---
  NamedByLog,     \* the store named in the log counts, not the first store to connect
  KeepsStore,     \* a change that gives a member a different store is ignored
  NeverReturns,   \* a change that adds a removed id again is ignored
  OnlyNamedLead,  \* a node campaigns only if it has seen its own store in the register
  KnowsChanges,   \* a node does not campaign if its prefix contains a change unknown to it
  HeldFirst       \* a store is released only when a quorum of the new members holds the log

P == DOMAIN Owner
Slots == 1..MaxSlot
NoOp == [kind |-> "noop"]
Cmd(p) == [kind |-> "cmd", of |-> p]
Reconf(M) == [kind |-> "reconf", to |-> M]
Values == {NoOp} \cup {Cmd(p) : p \in P} \cup {Reconf(M) : M \in Targets}
None == [kind |-> "none"]
Id(x) == x \div 10
Ids(M) == {Id(x) : x \in M}
Other(x) == 10 * Id(x) + 3 - (x % 10)

\* for the configuration files
Own1 == <<11, 11>>      Bal1 == <<1, 2>>
Own2 == <<11, 12>>      Bal2 == <<1, 1>>
Own3 == <<11, 31, 32>>  Bal3 == <<1, 2, 2>>
Own4 == <<11, 12, 21>>  Bal4 == <<1, 1, 2>>
Own5 == <<11, 21>>      Bal5 == <<1, 2>>
Own6 == <<11>>          Bal6 == <<1>>

VARIABLES
  promised, \* [Stores -> ballot]
  votes,    \* {<<store, ballot, slot, value>>}
  from, known,  \* [P -> chosen prefix] at the time of the Prepare, and currently
  prom,     \* [P -> {<<store, its votes at exactly this ballot>>}]
  prop,     \* {<<proposer, slot, value>>}
  learned,  \* {<<slot, value>>}
  met,      \* [P -> the node ids whose other store connected to p first]
  blind,    \* [P -> the prefix whose changes p does not know]
  holds,    \* [Stores -> the prefix that is durable and executed]
  gone      \* stores that were wiped
vars == <<promised, votes, from, known, prom, prop, learned, met, blind, holds, gone>>

Max(S) == CHOOSE x \in S : \A y \in S : x >= y
Idle == MaxSlot + 1
Quorum(M, Q) == Q \subseteq M /\ 2 * Cardinality(Q) > Cardinality(M)
ValueOf(s) == IF \E v \in Values : <<s, v>> \in learned
                THEN CHOOSE v \in Values : <<s, v>> \in learned ELSE None
Prefixes == {k \in 0..MaxSlot : \A s \in 1..k : ValueOf(s) # None}

Valid(r, i, M) ==
  /\ r.at = 0 \/ r.at + Alpha <= i                     \* one change at a time
  /\ KeepsStore => \A x \in M : Id(x) \in Ids(r.to) => x \in r.to
  /\ NeverReturns => \A x \in M : Id(x) \in r.ever => Id(x) \in Ids(r.to)

RECURSIVE Register(_, _)              \* the register of the prefix 1..i, ignoring changes up to slot n
Register(i, n) ==
  IF i = 0 THEN [at |-> 0, to |-> C0, ever |-> Ids(C0), named |-> C0]
  ELSE LET r == Register(i - 1, n)  v == ValueOf(i)
       IN  IF i > n /\ v.kind = "reconf" /\ Valid(r, i, v.to)
             THEN [at |-> i, to |-> v.to, ever |-> r.ever \cup Ids(v.to),
                   named |-> r.named \cup v.to]
             ELSE r
ConfigOf(k, n, s) ==
  IF s <= Alpha THEN C0 ELSE Register(IF k < s - Alpha THEN k ELSE s - Alpha, n).to
Members(p, s) ==                      \* the stores whose responses p counts in slot s
  {IF Id(x) \in met[p] THEN Other(x) ELSE x : x \in ConfigOf(known[p], blind[p], s)}

Init ==
  /\ promised = [a \in Stores |-> 0] /\ votes = {} /\ prop = {} /\ learned = {}
  /\ from = [p \in P |-> Idle] /\ known = [p \in P |-> 0] /\ prom = [p \in P |-> {}]
  /\ met = [p \in P |-> {}] /\ blind = [p \in P |-> 0]
  /\ holds = [a \in Stores |-> 0] /\ gone = {}

-----------------------------------------------------------------------------
Prepare(p) ==
  /\ from[p] = Idle /\ Owner[p] \notin gone
  /\ \E k \in Prefixes :
       /\ from' = [from EXCEPT ![p] = k] /\ known' = [known EXCEPT ![p] = k]
       /\ \E n \in (IF KnowsChanges THEN {0} ELSE {0, k}) :
            /\ blind' = [blind EXCEPT ![p] = n]
            /\ OnlyNamedLead => Owner[p] \in Register(k, n).named
  /\ \E m \in (IF NamedByLog THEN {{}}
               ELSE SUBSET {Id(x) : x \in {y \in Stores \ C0 : Other(y) \in Stores}}) :
       met' = [met EXCEPT ![p] = m]
  /\ UNCHANGED <<promised, votes, prom, prop, learned, holds, gone>>

Promise(a, p) ==
  /\ from[p] # Idle /\ a \notin gone /\ Bal[p] >= promised[a]
  /\ \A t \in prom[p] : t[1] # a
  /\ promised' = [promised EXCEPT ![a] = Bal[p]]
  /\ prom' = [prom EXCEPT ![p] = @ \cup
       {<<a, {<<t[3], t[4]>> : t \in {u \in votes : u[1] = a /\ u[2] = Bal[p]}}>>}]
  /\ UNCHANGED <<votes, from, known, prop, learned, met, blind, holds, gone>>

Entries(p, a, s) ==                   \* the entries for slot s in a's promise to p
  {<<t[2], t[4]>> : t \in {u \in votes : u[1] = a /\ u[3] = s /\ u[2] < Bal[p]}}
  \cup UNION {{<<Bal[p], e[2]>> : e \in {f \in t[2] : f[1] = s}} : t \in {u \in prom[p] : u[1] = a}}

Propose(p, s, v) ==
  /\ from[p] # Idle /\ Owner[p] \notin gone
  /\ s > known[p] /\ s <= known[p] + Alpha
  /\ \A w \in Values : <<p, s, w>> \notin prop
  /\ LET M == Members(p, s)
         all == {t[1] : t \in prom[p]}
         Seen(t) == UNION {Entries(p, a, t) : a \in all}
     IN /\ Quorum(M, all \cap M)
        /\ IF Seen(s) # {}
             THEN \E e \in Seen(s) : e[2] = v /\ \A f \in Seen(s) : f[1] <= e[1]
           ELSE IF \E t \in Slots : t > s /\ Seen(t) # {} THEN v = NoOp
           ELSE v = Cmd(p) \/ (p \in Changers /\ v.kind = "reconf" /\ s < MaxSlot)
  /\ prop' = prop \cup {<<p, s, v>>}
  /\ UNCHANGED <<promised, votes, from, known, prom, learned, met, blind, holds, gone>>

Accept(a, p, s) ==                    \* a never votes for a second value at one ballot
  /\ a \notin gone /\ Bal[p] >= promised[a] /\ (a \in C0 \/ s > Alpha)
  /\ \A t \in votes : ~(t[1] = a /\ t[2] = Bal[p] /\ t[3] = s)
  /\ \E v \in Values : <<p, s, v>> \in prop /\ votes' = votes \cup {<<a, Bal[p], s, v>>}
  /\ promised' = [promised EXCEPT ![a] = Bal[p]]
  /\ UNCHANGED <<from, known, prom, prop, learned, met, blind, holds, gone>>

Count(p, s, v) ==                     \* Accepted carries the ballot and the slot, but no value
  /\ <<p, s, v>> \in prop /\ <<s, v>> \notin learned
  /\ LET M == Members(p, s)
     IN  Quorum(M, {a \in M : \E t \in votes : t[1] = a /\ t[2] = Bal[p] /\ t[3] = s})
  /\ learned' = learned \cup {<<s, v>>}
  /\ UNCHANGED <<promised, votes, from, known, prom, prop, met, blind, holds, gone>>

CatchUp(p) ==
  LET s == known[p] + 1 IN
  /\ from[p] # Idle /\ s \in Prefixes
  /\ \A v \in Values : <<p, s, v>> \in prop => v = ValueOf(s)
  /\ known' = [known EXCEPT ![p] = s]
  /\ UNCHANGED <<promised, votes, from, prom, prop, learned, met, blind, holds, gone>>

-----------------------------------------------------------------------------
Has(a, s) == a \notin gone /\ (holds[a] >= s \/ \E t \in votes : t[1] = a /\ t[3] = s /\ t[4] = ValueOf(s)
                                 /\ \A u \in votes : u[1] = a /\ u[3] = s => u[2] <= t[2])
Hold(a) ==
  LET s == holds[a] + 1 IN
  /\ WipeOn /\ a \notin gone /\ s \in Prefixes /\ \E b \in Stores : Has(b, s)
  /\ holds' = [holds EXCEPT ![a] = s]
  /\ UNCHANGED <<promised, votes, from, known, prom, prop, learned, met, blind, gone>>

Wipe(a) ==
  LET r == Register(Max(Prefixes), 0)  end == r.at + Alpha - 1 IN
  /\ WipeOn /\ a \notin gone /\ a \notin r.to /\ a \in r.named /\ end \in Prefixes
  /\ HeldFirst => Quorum(r.to, {b \in r.to : b \notin gone /\ holds[b] >= end})
  /\ gone' = gone \cup {a}
  /\ UNCHANGED <<promised, votes, from, known, prom, prop, learned, met, blind, holds>>

Next ==
  \/ \E p \in P : Prepare(p) \/ CatchUp(p)
  \/ \E a \in Stores : Hold(a) \/ Wipe(a)
  \/ \E a \in Stores, p \in P : Promise(a, p) \/ \E s \in Slots : Accept(a, p, s)
  \/ \E p \in P, s \in Slots, v \in Values : Propose(p, s, v) \/ Count(p, s, v)
Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
Agreement == \A p, q \in learned : p[1] = q[1] => p[2] = q[2]
OneValuePerBallot ==
  \A t, u \in prop : Bal[t[1]] = Bal[u[1]] /\ t[2] = u[2] => t[3] = u[3]
NothingLost ==                        \* each chosen slot is on every quorum of some configuration
  Agreement =>
    LET k == Max(Prefixes) IN \A s \in 1..k :
      \E t \in s..(k + Alpha) : LET M == ConfigOf(k, 0, t) IN
        \A Q \in SUBSET M : Quorum(M, Q) => \E a \in Q : Has(a, s)
=============================================================================

package wire

import (
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"

	"statnet/crypto/pki"
	"statnet/wire/pb"
)

// How long a call may take whose caller set no earlier deadline.
const (
	peerLimit   = time.Second     // what a verifier answers without waiting for others
	submitLimit = 2 * time.Second // what may go on to another node
	callLimit   = 5 * time.Second
	blobLimit   = time.Minute // what moves blobs, or makes the other node fetch some
)

const (
	protoPackage = "statnet.v1." // of statnet.proto

	once  = false // see method.again
	again = true
)

// methods are those that a server admits, by full name: one that is not here is refused to
// everyone. A test compares them with statnet.proto.
var methods = map[string]*method{
	healthpb.Health_Check_FullMethodName: {roles: pki.Roles},
	healthpb.Health_List_FullMethodName:  {roles: pki.Roles},
	healthpb.Health_Watch_FullMethodName: {roles: pki.Roles},
}

func admit(name string, roles []string, tried string, limit time.Duration, again bool) *method {
	m := &method{"/" + protoPackage + name, roles, tried, limit, again}
	methods[m.name] = m
	return m
}

var (
	verifiers = []string{pki.RoleVerifier}
	servers   = []string{pki.RoleServer}
	queriers  = []string{pki.RoleQuerier}
	gateways  = []string{pki.RoleGateway}
	operators = []string{pki.RoleOperator}
	signers   = []string{pki.RoleOperator, pki.RoleVerifier, pki.RoleServer}                 // of changes of the roster
	readers   = []string{pki.RoleVerifier, pki.RoleServer, pki.RoleQuerier, pki.RoleGateway} // of answers

	up   = grpc.StreamDesc{ClientStreams: true}
	down = grpc.StreamDesc{ServerStreams: true}
	both = grpc.StreamDesc{ClientStreams: true, ServerStreams: true}
)

// The methods of verifiers: who may call each, what a caller has tried, for how long and whether
// again; then what is wrong with a request, and with an answer.
var (
	ledgerSubmit         = call[[]byte, uint64]{admit("LedgerService/Submit", pki.Roles, "submit to", submitLimit, again), filled("leaf", MaxLeaf), nil}
	ledgerGetCheckpoint  = call[none, []byte]{admit("LedgerService/GetCheckpoint", pki.Roles, "get checkpoint of", callLimit, again), nil, upTo("note", MaxNote)}
	ledgerGetTicket      = call[[]byte, []byte]{admit("LedgerService/GetTicket", pki.Roles, "get ticket from", callLimit, again), sized("query id", queryIDSize), upTo("ticket", MaxTicket)}
	ledgerGetEntries     = call[*pb.GetEntriesRequest, [][]byte]{admit("LedgerService/GetEntries", pki.Roles, "get entries of", callLimit, again), nil, nil}
	ledgerGetConsistency = call[*pb.GetConsistencyRequest, [][]byte]{admit("LedgerService/GetConsistency", pki.Roles, "get consistency of", callLimit, again),
		checkSizes, listed("hash", maxHashes, digestSize)}
	ledgerGetCommitted = call[[][]byte, *pb.GetCommittedResponse]{admit("LedgerService/GetCommitted", gateways, "get commitments of", callLimit, once), listed("patient", maxPatients, pseudonymSize), nil}
	ledgerPlan         = call[[]byte, []byte]{admit("LedgerService/Plan", queriers, "plan a question with", callLimit, again), filled("question", MaxLeaf), filled("plan", MaxLeaf)}
	ledgerWatch        = stream[pb.WatchRequest, pb.WatchResponse]{admit("LedgerService/Watch", pki.Roles, "follow", 0, once), down} // keepalive finds a dead connection

	// Verifiers fetch blobs and never put them.
	blobPut = stream[pb.PutRequest, pb.Empty]{admit("BlobService/Put", []string{pki.RoleGateway, pki.RoleServer, pki.RoleQuerier}, "put blob to", blobLimit, once), up}
	blobGet = stream[pb.Bytes, pb.GetResponse]{admit("BlobService/Get", pki.Roles, "get blob from", blobLimit, once), down}

	answerHandIn    = stream[pb.ItemPart, pb.Empty]{admit("AnswerService/HandIn", []string{pki.RoleGateway, pki.RoleServer}, "hand in to", blobLimit, once), up}
	answerHanded    = call[[]byte, []byte]{admit("AnswerService/Handed", readers, "list answers at", callLimit, again), sized("query id", queryIDSize), checkHanded}
	answerGetHanded = stream[pb.GetHandedRequest, pb.ItemPart]{admit("AnswerService/GetHanded", readers, "get answers from", blobLimit, once), down}

	peerForward         = call[[]byte, uint64]{admit("PeerService/Forward", verifiers, "forward to", submitLimit, again), filled("leaf", MaxLeaf), nil}
	peerPushCosignature = call[[]byte, none]{admit("PeerService/PushCosignature", verifiers, "push cosignature to", peerLimit, again), filled("note", MaxNote), nil}
	peerClaimTime       = call[uint64, []byte]{admit("PeerService/ClaimTime", verifiers, "ask time of", peerLimit, once), nil, upTo("claim", MaxClaim)} // valid for its moment only
	peerGetRoot         = call[uint64, []byte]{admit("PeerService/GetRoot", verifiers, "get root of", callLimit, again), checkSize, sized("root", digestSize)}
	peerApproveBatch    = call[*pb.ApproveBatchRequest, []byte]{admit("PeerService/ApproveBatch", verifiers, "ask for approval of", blobLimit, once),
		func(r *pb.ApproveBatchRequest) error {
			return cmp.Or(between("body", r.GetBody(), MaxLeaf), checkUint16("record type", r.GetType()))
		}, upTo("approval", MaxClaim)}
)

// Those of servers.
var (
	linkAttach = stream[pb.AttachRequest, pb.AttachResponse]{admit("GatewayLinkService/Attach", gateways, "attach to", 0, once), both}
	serverDeal = call[*pb.DealRequest, none]{admit("ServerService/Deal", servers, "deal to", callLimit, once), // a second one is a fault at the receiver
		func(r *pb.DealRequest) error {
			return cmp.Or(checkUint16("sub-key set", r.GetSet()), between("seed", r.GetSeed(), MaxSeed))
		}, nil}
	queryRun         = call[none, none]{admit("QueryService/Run", queriers, "run query at", callLimit, once), nil, nil}
	statusGetPatches = call[[]byte, *pb.GetPatchesResponse]{admit("StatusService/GetPatches", []string{pki.RoleQuerier, pki.RoleOperator}, "get patches of", callLimit, again), upTo("gateway", maxText), nil}
)

// Those of several roles, and of issuers.
var (
	statusGet = call[none, *pb.StatusServiceGetResponse]{admit("StatusService/Get", pki.Roles, "get status of", callLimit, again), nil, nil}

	// Between the nodes an operator's machine carries the files of a ceremony.
	ceremonyPut  = stream[pb.PutRequest, pb.Empty]{admit("CeremonyService/Put", operators, "put file to", blobLimit, once), up}
	ceremonyGet  = stream[pb.Bytes, pb.GetResponse]{admit("CeremonyService/Get", operators, "get file from", blobLimit, once), down}
	ceremonyTurn = call[*pb.TurnRequest, *pb.TurnResponse]{admit("CeremonyService/Turn", operators, "ask for the turn of", callLimit, once),
		func(r *pb.TurnRequest) error {
			return cmp.Or(checkFiles(r.GetFiles()), between("transcript", r.GetTranscript(), maxTranscript))
		},
		func(r *pb.TurnResponse) error {
			return cmp.Or(listAtMost("digest", r.GetMissing(), maxCeremonyFiles, digestSize), atMost("transcript", r.GetTranscript(), maxTranscript), atMost("manifest", r.GetManifest(), digestSize))
		}}
	ceremonyApprove = call[*pb.ApproveRequest, *pb.ApproveResponse]{admit("CeremonyService/Approve", operators, "ask for the approval of", blobLimit, once),
		func(r *pb.ApproveRequest) error {
			return cmp.Or(checkFiles(r.GetFiles()), between("body", r.GetBody(), MaxLeaf))
		},
		func(r *pb.ApproveResponse) error {
			return cmp.Or(listAtMost("digest", r.GetMissing(), maxCeremonyFiles, digestSize), atMost("approval", r.GetApproval(), MaxLeaf))
		}}

	// A node renews its own certificate and no other's. Enrol has a listener of
	// its own, without certificates: on others no role may call it.
	enrolEnrol   = call[*pb.EnrolRequest, *pb.EnrolResponse]{admit("EnrolService/Enrol", nil, "enrol at", enrolLimit, once), checkNewcomer, nil}
	enrolRenew   = call[[]byte, []byte]{admit("EnrolService/Renew", pki.Roles, "renew certificate at", callLimit, again), filled("certificate request", MaxRequest), filled("certificate chain", MaxChain)}
	enrolInvite  = call[*pb.InviteRequest, []byte]{admit("EnrolService/Invite", operators, "get a token from", callLimit, once), nil, filled("token", maxEnrolMessage)}
	enrolWaiting = call[none, [][]byte]{admit("EnrolService/Waiting", signers, "list requests at", callLimit, again), nil, listed("request to join", maxWaiting, maxJoin)}
	enrolSign    = call[[]byte, none]{admit("EnrolService/Sign", signers, "leave a signature at", callLimit, again), nil, nil}
)

func checkSizes(r *pb.GetConsistencyRequest) error {
	if r.GetFrom() > r.GetTo() || r.GetTo() > math.MaxInt64 {
		return NewError(CodeMalformed, "consistency from size %d to %d", r.GetFrom(), r.GetTo())
	}
	return nil
}

func checkSize(leaves uint64) error {
	if leaves > math.MaxInt64 {
		return NewError(CodeMalformed, "root of %d leaves", leaves)
	}
	return nil
}

func checkUint16(what string, n uint32) error {
	if n > math.MaxUint16 {
		return NewError(CodeMalformed, "%s %d, at most %d", what, n, math.MaxUint16)
	}
	return nil
}

// mayCall reports whether role may call a method, by its full name.
func mayCall(name, role string) bool {
	m := methods[name]
	return m != nil && slices.Contains(m.roles, role)
}

// serviceConfig makes gRPC itself send calls again: at most 4 attempts, 0.1 s to
// 2 s apart, and only when the node was not reached or said UNAVAILABLE.
func serviceConfig() string {
	var names []map[string]string
	for full, m := range methods {
		if service, name, _ := strings.Cut(strings.TrimPrefix(full, "/"), "/"); m.again {
			names = append(names, map[string]string{"service": service, "method": name})
		}
	}
	config := map[string]any{"methodConfig": []any{map[string]any{
		"name": names,
		"retryPolicy": map[string]any{
			"maxAttempts":          4,
			"initialBackoff":       "0.1s",
			"maxBackoff":           "2s",
			"backoffMultiplier":    2,
			"retryableStatusCodes": []string{"UNAVAILABLE"},
		},
	}}}
	b, err := json.Marshal(config)
	if err != nil {
		return "{}" // maps of strings always marshal
	}
	return string(b)
}

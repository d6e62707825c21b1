package explain

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"statnet/chain"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/clock"
	"statnet/roles/querier/failure"
)

// aboutCluster words the failures of other nodes and of this computer. It returns the zero value for other kinds.
func aboutCluster(kind failure.Kind, cause error) wording {
	switch k := kind.(type) {
	case failure.LedgerUnavailable:
		return ledgerUnavailable(k)
	case failure.Updating:
		notice := cmp.Or(k.Notice, chain.Updating+": the verifiers run an older build")
		return wording{
			terminal: Text{What: k.Operation + ": the ledger is not available", Cause: notice, Next: "statnet status names the machines to update; queries resume once every verifier is updated"},
			page:     Text{What: "The cluster is being updated", Cause: notice, Next: "repeat the query when the Ward page shows every verifier as updated"},
		}
	case failure.LedgerRefusal:
		return wording{
			terminal: Text{What: k.Operation + ": refused by the ledger", Cause: reasonOf(k.Refusal), Next: "statnet status"},
			page:     Text{What: "The verifiers did not accept the query", Cause: reasonOf(k.Refusal), Next: checkWardPage},
		}
	case failure.WrongClock:
		return wording{
			terminal: Text{What: "the verifiers refuse the query's times", Cause: clock.DescribeLead(k.Lead), Next: clock.SetAdvice},
			page:     Text{What: "This computer's clock is wrong", Cause: clock.DescribeLead(k.Lead), Next: clock.SetAdvice},
		}
	case failure.NoKey:
		return noKey(k)
	case failure.TooFewServers:
		return tooFewServers(k)
	case failure.NoValidPlan:
		return wording{
			terminal: Text{What: "plan the query: no verifier returned a valid plan", Cause: fmt.Sprint(cause), Next: "statnet status"},
			page:     Text{What: "No verifier could plan the query", Next: checkWardPage},
		}
	case failure.NotCosigned:
		why := fmt.Sprintf("the query is in the ledger, but fewer than %d of %d verifiers co-signed it: %v", k.Quorum, k.Verifiers, cause)
		return wording{
			terminal: Text{What: "register the query", Cause: why, Next: reportCommand(k.Query)},
			page:     Text{What: "Too few verifiers have confirmed the query so far", Next: fetchOnResults + " later"},
		}
	case failure.NotClosed:
		return wording{
			terminal: Text{What: "wait for the result", Cause: fmt.Sprintf("the query was not closed within %v: %v", k.Waited.Round(time.Second), cause), Next: reportCommand(k.Query)},
			page:     Text{What: "The query has not ended in time", Next: fetchOnResults + " later"},
		}
	case failure.NeverRegistered:
		const effect = "no gateway was asked, and no patient's budget was spent"
		return wording{
			terminal: Text{What: "query " + shortID(k.Query) + " never reached the ledger", Cause: effect, Next: "repeat the query: statnet query --help"},
			page:     Text{What: "The query never reached the verifiers", Cause: effect, Next: "repeat the query"},
		}
	case failure.Pruned:
		return pruned(k)
	case failure.NotYetRegistered:
		return wording{
			terminal: Text{What: "query " + shortID(k.Query) + " is not on the ledger", Cause: "verifiers may still accept it until " + k.Deadline.UTC().Format(time.RFC3339), Next: reportCommand(k.Query)},
			page:     Text{What: "The query has not reached the verifiers yet", Next: fetchOnResults + " in five minutes"},
		}
	case failure.NotFetched:
		return notFetched(k, cause)
	case failure.NoProofKeys:
		what := fmt.Sprintf("proof keys of manifest %x are missing", k.Manifest[:8])
		return wording{
			terminal: Text{What: "--reverify: the " + what, Cause: fmt.Sprint(cause), Next: "to read the result as the verifiers have checked it: " + reportCommand(k.Query)},
			page:     Text{What: "The " + what, Cause: fmt.Sprint(cause), Next: fetchOnResults},
		}
	case failure.NotStored:
		check := "check the free space and the permissions of " + k.Dir
		return wording{
			terminal: Text{What: "store the receipt of query " + shortID(k.Query), Cause: fmt.Sprint(cause), Next: check + ", then: " + reportCommand(k.Query)},
			page:     Text{What: "The result cannot be stored on this computer", Cause: fmt.Sprint(cause), Next: check + ", then " + fetchOnResults},
		}
	case failure.Interrupted:
		return interrupted(k)
	}
	return wording{}
}

func ledgerUnavailable(k failure.LedgerUnavailable) wording {
	if k.Hold != "" {
		return wording{
			terminal: Text{What: k.Operation + ": the ledger is not available", Cause: k.Hold, Next: "tell the operator; statnet status has the remedy"},
			page:     Text{What: "The ward's computer needs its operator", Cause: k.Hold, Next: checkWardPage},
		}
	}
	cause := fmt.Sprintf("%d of %d verifiers reachable, %d must sign", k.Reachable, k.Verifiers, k.Quorum)
	switch {
	case len(k.Unhealthy) > 0:
		cause += "; " + strings.Join(k.Unhealthy, "; ")
	case k.Reachable >= k.Quorum:
		cause += "; wait a moment: the verifiers may be electing a leader"
	}
	return wording{
		terminal: Text{What: k.Operation + ": the ledger is not available", Cause: cause, Next: "statnet status shows which nodes to start"},
		page:     Text{What: "The ledger is not available", Cause: cause, Next: checkWardPage},
	}
}

// withOutage puts a used-up quota or a stopped server before its consequences, and replaces the advice.
func (w wording) withOutage(f *failure.Error) wording {
	switch {
	case len(f.OverQuota) > 0:
		cause := "the blob_quota of " + node.ListIDs(f.OverQuota) + " is used up, which can stop a query or its answers"
		w.terminal.Cause = cause + "; " + w.terminal.Cause
		w.terminal.Next = "ask the operator to raise blob_quota; statnet status has the steps, and names any other fault"
		w.page = Text{What: "The storage for queries is full. " + w.page.What, Cause: cause, Next: "tell the operator; the Ward page has the remedy"}
	case len(f.StoppedServers) > 0:
		servers := "server " + strings.Join(f.StoppedServers, " and server ")
		w.terminal.Cause = "gateways get their queries from " + servers + ", which cannot be reached; " + w.terminal.Cause
		w.terminal.Next = "repeat the query in a minute, when they may have moved to a standby, and otherwise check their power; statnet status says how to start " + servers
		w.page.What = "There is no contact with " + servers + ". " + w.page.What
		w.page.Next = "repeat the query in a minute, and tell the operator"
	}
	return w
}

func noKey(k failure.NoKey) wording {
	cause := "the servers are still generating the collective key"
	if k.Retired {
		cause = "a server was replaced, which retired the key; the servers are generating the next one"
	}
	if len(k.Awaited) > 0 {
		cause += " and wait for " + strings.Join(k.Awaited, ", ")
	}
	return wording{
		terminal: Text{What: "register the query: no collective key is active", Cause: cause, Next: "run the query again in a minute; statnet status shows which servers to start"},
		page:     Text{What: "The servers have no key yet", Cause: cause, Next: checkWardPage},
	}
}

func tooFewServers(k failure.TooFewServers) wording {
	task := "for threshold decryption"
	if k.Trend {
		task = "to relay the query"
	}
	cause := fmt.Sprintf("%d of %d servers reachable, want %d %s; unreachable: %s; %s", k.Servers-len(k.Offline), k.Servers, k.Needed, task, strings.Join(k.Offline, ", "), notSent)
	return wording{
		terminal: Text{What: "choose a coordinator: too few servers", Cause: cause, Next: "statnet status"},
		page:     Text{What: "Too few servers are online", Cause: cause, Next: checkWardPage},
	}
}

func notFetched(k failure.NotFetched, cause error) wording {
	w := wording{
		terminal: Text{What: "fetch " + k.Data, Cause: fmt.Sprint(cause), Next: reportCommand(k.Query)},
		page:     Text{What: "The verifiers did not deliver the result", Next: fetchOnResults + " later"},
	}
	if k.Expired {
		w.terminal.Cause += "; verifiers delete this after 90 days, or as their keep_blobs says, and the query dates from " + k.Asked.Format(time.DateOnly)
		w.page = Text{What: "The verifiers no longer keep this result", Next: "repeat the query"}
	} else {
		const ifRestored = "; if the ward has been restored since, repeat the query instead"
		w.terminal.Cause += "; either verifiers are away, or the ward has been restored from its backup, which has no answers"
		w.terminal.Next, w.page.Next = w.terminal.Next+ifRestored, w.page.Next+ifRestored
	}
	if k.Receipt != "" {
		w.terminal.Next = storedResult(k.Receipt)
	}
	return w
}

func pruned(k failure.Pruned) wording {
	cause := "verifiers keep a trend, or a query without a result, for 90 days, and this one dates from " + k.Asked.Format(time.DateOnly)
	w := wording{
		terminal: Text{What: "query " + shortID(k.Query) + " is too old to be fetched", Cause: cause, Next: "repeat the query: statnet query --help"},
		page:     Text{What: "The query is too old to be fetched", Cause: cause, Next: "repeat the query"},
	}
	if k.Receipt != "" {
		w.terminal.Next = storedResult(k.Receipt)
	}
	return w
}

// storedResult says how to read the result in a receipt.
func storedResult(receipt string) string {
	return "the stored result: tar -xOf " + cli.QuotePath(receipt) + " result.json"
}

// interrupted says how to fetch the result of a query that was sent, because it continues without the
// querier and spends the same budget.
func interrupted(k failure.Interrupted) wording {
	const signal = "a signal asked the program to stop"
	if k.Query == (record.Hash{}) {
		return wording{
			terminal: Text{What: "interrupted before the query was sent", Cause: signal, Next: "run the command again"},
			page:     Text{What: "You stopped the query before it was sent"},
		}
	}
	return wording{
		terminal: Text{What: "interrupted; query " + shortID(k.Query) + " continues", Cause: signal + "; the result can be fetched once the query has ended", Next: reportCommand(k.Query)},
		page:     Text{What: "You stopped waiting, but the query had been sent and continues", Next: fetchOnResults},
	}
}

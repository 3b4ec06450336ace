package cli

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
	"srr/internal/identity"
)

const loginLong = `Gives access to this node's web console from a browser without a client certificate. The
user logs in with a single-use token and gets a time-limited session. These commands
require root on the node, or an administrator's certificate. Tokens and sessions are
kept in memory, so a restart of srrd ends them.`

func (a *app) login() *cobra.Command {
	c := &cobra.Command{
		Use: "login COMMAND", Short: "Manage web console logins without a certificate", Long: loginLong,
		Example: `  srrctl login new anna --role operator
  srrctl login list
  srrctl login end anna`,
		Args: subcommand,
		RunE: func(_ *cobra.Command, given []string) error {
			return a.usage(fmt.Errorf("no command %q: there are new, list and end", given[0]))
		},
	}
	c.AddCommand(a.loginNew(), a.loginList(), a.loginEnd())
	for _, sub := range c.Commands() {
		sub.DisableFlagsInUseLine = true
	}
	return c
}

func (a *app) loginNew() *cobra.Command {
	role, valid, session := "", "", ""
	c := &cobra.Command{
		Use: "new NAME --role ROLE [--valid LONG] [--session LONG]", Short: "Create a single-use login token",
		Long: `Creates a single-use token for the login page of this node's web console. Anyone who has
the token can log in as that user, so keep it secret. The user's commands are recorded
under NAME, together with the token's creator.`,
		Example: "  srrctl login new anna --role operator --valid 15m --session 8h",
		Args:    args("NAME"),
		RunE: func(cmd *cobra.Command, given []string) error {
			req, err := loginRequest(given[0], role, valid, session)
			if err != nil {
				return a.usage(err)
			}
			req.OnBehalf = a.onBehalf()
			t, err := a.client.NewLogin(cmd.Context(), req)
			if err != nil {
				return err
			}
			if a.format == formatJSON {
				return writeJSON(a.Out, t, "  ")
			}
			page := t.Page
			if page == "" {
				page = "/login of the console"
			}
			a.print.line(text("At " + page + ", within " + valid + ", once:"))
			a.print.line(text("  " + t.Token))
			return nil
		},
	}
	c.Flags().StringVar(&role, "role", "", "`ROLE` of the user: viewer, operator or administrator")
	c.Flags().StringVar(&valid, "valid", "15m", "how `LONG` the token is valid")
	c.Flags().StringVar(&session, "session", "8h", "how `LONG` the session lasts")
	return c
}

func loginRequest(name, role, valid, session string) (api.LoginRequest, error) {
	req := api.LoginRequest{Name: name, Role: role}
	r, err := identity.ParseRole(role)
	if err != nil {
		return req, fmt.Errorf("--role: %w", err)
	}
	if err := identity.CheckUser(name, r); err != nil {
		return req, err
	}
	req.ValidSeconds, err = upToADay(valid)
	if err != nil {
		return req, fmt.Errorf("--valid %w", err)
	}
	req.SessionSeconds, err = upToADay(session)
	if err != nil {
		return req, fmt.Errorf("--session %w", err)
	}
	return req, nil
}

func upToADay(text string) (seconds float64, err error) {
	span, err := parseSpan(text)
	if err != nil || span <= 0 || span > 24*time.Hour {
		return 0, fmt.Errorf("%.40s: want up to 24h", text)
	}
	return span.Seconds(), nil
}

func (a *app) loginList() *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List unused tokens and active sessions", Long: "Lists the unused login tokens and the active sessions.",
		Example: "  srrctl login list",
		Args:    args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, err := a.client.Logins(cmd.Context())
			if err != nil {
				return err
			}
			if a.format == formatJSON {
				return writeJSON(a.Out, list, "  ")
			}
			rows := [][]cell{head("NAME", "ROLE", "WHAT", "BY", "FROM", "ENDS")}
			for _, l := range list {
				what := "token"
				if l.Session != "" {
					what = "session " + l.Session
				}
				if l.Node != "" {
					what += " of " + l.Node
				}
				rows = append(rows, []cell{in(bold, l.Name), text(l.Role), text(what), text(l.By), text(l.From), text(a.print.moment(l.Expires, a.Now()))})
			}
			a.print.table(rows...)
			return nil
		},
	}
}

func (a *app) loginEnd() *cobra.Command {
	return &cobra.Command{
		Use: "end NAME", Short: "End all sessions and tokens of a user",
		Long: `Ends all of the user's token-based sessions on all nodes, including their live updates,
and invalidates the user's tokens that were created on this node. On reachable nodes
this takes up to ten seconds. To revoke certificates, use srrctl ca revoke user/NAME.`,
		Example: "  srrctl login end anna",
		Args:    args("NAME"),
		RunE: func(cmd *cobra.Command, given []string) error {
			reply, err := a.client.EndLogins(cmd.Context(), api.LoginEnd{Name: given[0], OnBehalf: a.onBehalf()})
			if err != nil {
				return err
			}
			return a.printReply(reply)
		},
	}
}

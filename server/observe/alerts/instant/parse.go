package instant

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"paas/cluster"
)

// Query is a parsed query.
type Query struct {
	// Metrics are the names that the query reads.
	Metrics []string
	root    expression
}

var tokenRE = cluster.Pattern(`[\w.]+|[<>=!]=|\S`)

// precedence lists the binary operators, the weakest first.
var precedence = [][]string{{"or"}, {"and", "unless"}, {"==", "!=", "<", "<=", ">", ">="}, {"+", "-"}, {"*", "/"}}

// Parse returns nil if the query is not in the supported subset of PromQL.
func Parse(query string) *Query {
	p := parser{tokens: tokenRE().FindAllString(query, -1)}
	root := p.binary(0)
	if p.failed || len(p.tokens) > 0 || len(p.metrics) == 0 {
		return nil
	}
	return &Query{Metrics: p.metrics, root: root}
}

type parser struct {
	tokens, metrics []string
	failed          bool
}

// next consumes a token; "" at the end.
func (p *parser) next() (token string) {
	if len(p.tokens) > 0 {
		token, p.tokens = p.tokens[0], p.tokens[1:]
	}
	return token
}

func (p *parser) expect(token string) {
	if p.next() != token {
		p.failed = true
	}
}

func (p *parser) binary(level int) expression {
	if level == len(precedence) {
		return p.operand()
	}
	e := p.binary(level + 1)
	for len(p.tokens) > 0 && slices.Contains(precedence[level], p.tokens[0]) {
		left, operator, right := e, p.next(), p.binary(level+1)
		e = func(s *Samples) value { return combine(left(s), operator, right(s)) }
	}
	return e
}

func (p *parser) operand() expression {
	token := p.next()
	switch {
	case token == "(":
		defer p.expect(")")
		return p.binary(0)
	case token == "time":
		p.expect("(")
		p.expect(")")
		return func(s *Samples) value { return value{scalar: float64(s.at.Unix())} }
	case token == "floor":
		argument := p.operand()
		return func(s *Samples) value {
			return argument(s).transform(func(_ string, x float64) (float64, bool) { return math.Floor(x), true })
		}
	case strings.HasPrefix(token, "paas_"):
		p.metrics = append(p.metrics, token)
		return func(s *Samples) value { return value{isVector: true, vector: s.byMetric[token]} }
	}
	number, err := strconv.ParseFloat(token, 64)
	p.failed = p.failed || err != nil
	return func(*Samples) value { return value{scalar: number} }
}

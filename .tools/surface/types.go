package main

import (
	"fmt"
	"go/token"
	"go/types"
	"iter"
	"slices"
	"strings"
)

// typ returns the source of a type, and notes the types of the module in it as reached.
func (r *renderer) typ(t types.Type) string {
	switch t := t.(type) {
	case *types.Alias:
		if _, own := r.folder(t.Obj().Pkg()); own {
			return r.typ(t.Rhs())
		}
		return r.name(t.Obj()) + brackets(t.TypeArgs().Types(), r.typ)
	case *types.Named:
		if _, own := r.folder(t.Obj().Pkg()); own && !slices.Contains(r.reached, t.Origin()) {
			r.reached = append(r.reached, t.Origin())
		}
		return r.name(t.Obj()) + brackets(t.TypeArgs().Types(), r.typ)
	case *types.Pointer:
		return "*" + r.typ(t.Elem())
	case *types.Slice:
		return "[]" + r.typ(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), r.typ(t.Elem()))
	case *types.Map:
		return "map[" + r.typ(t.Key()) + "]" + r.typ(t.Elem())
	case *types.Chan:
		return map[types.ChanDir]string{types.SendRecv: "chan ", types.SendOnly: "chan<- ", types.RecvOnly: "<-chan "}[t.Dir()] + r.typ(t.Elem())
	case *types.Signature:
		return "func" + r.signature(t)
	case *types.Struct:
		return "struct{" + strings.Join(r.fields(t), "; ") + "}"
	case *types.Interface:
		return "interface{" + strings.Join(r.methods(t), "; ") + "}"
	case *types.Union:
		return strings.Join(each(t.Terms(), r.term), " | ")
	}
	return t.String() // a basic type or a type parameter
}

func (r *renderer) term(t *types.Term) string {
	if t.Tilde() {
		return "~" + r.typ(t.Type())
	}
	return r.typ(t.Type())
}

func (r *renderer) typeParameters(list *types.TypeParamList) string {
	return brackets(list.TypeParams(), func(p *types.TypeParam) string { return p.Obj().Name() + " " + r.typ(p.Constraint()) })
}

func (r *renderer) signature(s *types.Signature) string {
	typeOf := func(v *types.Var) string { return r.typ(v.Type()) }
	parameters, results := each(s.Params().Variables(), typeOf), each(s.Results().Variables(), typeOf)
	if last := len(parameters) - 1; s.Variadic() {
		parameters[last] = "..." + strings.TrimPrefix(parameters[last], "[]")
	}
	text := "(" + strings.Join(parameters, ", ") + ") "
	if len(results) > 1 {
		return text + "(" + strings.Join(results, ", ") + ")"
	}
	return strings.TrimSpace(text + strings.Join(results, ""))
}

func (r *renderer) methods(t *types.Interface) []string {
	members := each(t.EmbeddedTypes(), r.typ)
	for m := range t.ExplicitMethods() {
		if m.Exported() {
			members = append(members, m.Name()+r.signature(m.Signature()))
		}
	}
	return members
}

func (r *renderer) fields(t *types.Struct) []string {
	var members []string
	isComparable := true
	for f := range t.Fields() {
		switch {
		case f.Embedded():
			members = append(members, r.embedded(f)...)
		case f.Exported():
			members = append(members, f.Name()+" "+r.typ(f.Type()))
		case !types.Comparable(f.Type()):
			isComparable = false
		}
	}
	if !isComparable {
		members = append(members, "_ [0]func()")
	}
	return members
}

// embedded keeps both the name of an embedded field and what it promotes. A type of the module has
// another name here, so that takes two fields, of which the embedded one must not be exported.
func (r *renderer) embedded(f *types.Var) []string {
	full := r.typ(f.Type())
	target := strings.TrimPrefix(full, "*")
	name, _, _ := strings.Cut(target, "[")
	if name == f.Name() || strings.HasSuffix(name, "."+f.Name()) {
		return []string{full}
	}
	members := []string{full}
	if token.IsExported(name) {
		r.declarations["_"+name] = "type _" + name + " = " + target
		members[0] = strings.TrimSuffix(full, target) + "_" + name
	}
	if f.Exported() {
		members = append(members, f.Name()+" "+full)
	}
	return members
}

func each[T any](items iter.Seq[T], text func(T) string) []string {
	var texts []string
	for item := range items {
		texts = append(texts, text(item))
	}
	return texts
}

func brackets[T any](items iter.Seq[T], text func(T) string) string {
	if texts := each(items, text); len(texts) > 0 {
		return "[" + strings.Join(texts, ", ") + "]"
	}
	return ""
}

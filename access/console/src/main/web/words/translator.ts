/**
 * Translates the server's English by a gettext catalog. The server sends finished sentences, since the audit log and remote
 * systems have nothing else; so each clause is matched against the catalog's patterns.
 */

export type Translate = (text: string) => string;

interface Entry {
  /** The text around the placeholders, in lower case. */
  literals: string[];
  names: string[];
  translation: string;
  /** The letters of the literals. The more, the surer is a match. */
  weight: number;
}

const ENTRY = /^msgid (".+")\nmsgstr (".+")$/gm;
/** In a translation, `{1*}` says that a value of one word is no name, and is translated too. */
const PLACEHOLDER = /\{(\w+)(\*?)\}/g;
const BETWEEN_CLAUSES = /((?<! )[.;:?](?:\s+|$)|\n)/;
const PUNCTUATION: Record<string, string> = { '.': '。', ';': '；', ':': '：', '?': '？' };
/** A pattern with fewer letters, such as `{1} of {2}`, matches only if all its values are understood. */
const SURE_WEIGHT = 12;
/** Names, and figures with their units: `12.5 GiB`, `2 h 5 min`, `2026-03-01 12:00`. */
const VALUE = /^(\S*|[-+−]?\d[\d\s.,:%/-]*(([KMGTPE]i)?B(\/s)?|m?s|min|h|d)?( \d+ (s|min|h))?)$/;
/** A message about a value may begin with that value: `'10GB' has a decimal unit`. */
const SUBJECT = /^(.+?) ((?:is|has|should) .+)$/;
/** No message of ours has a longer clause, and matching one that a stranger wrote must not take long. */
const LONGEST_CLAUSE = 600;
const MOST_REMEMBERED = 10_000;

export function translator(catalog: string): Translate {
  const entries = [...catalog.matchAll(ENTRY)]
    .map(([, id = '', translation = '']) => entryOf(JSON.parse(id) as string, JSON.parse(translation) as string))
    .toSorted((a, b) => b.weight - a.weight);
  const isSure = ({ weight, names }: Entry): boolean => weight >= SURE_WEIGHT || names.length === 0;
  const [sure, weak] = [entries.filter(isSure), entries.filter((entry) => !isSure(entry))];
  const known = new Map<string, string | undefined>();

  function clause(text: string): string | undefined {
    if (!known.has(text)) {
      known.set(text, text.length > LONGEST_CLAUSE ? undefined : (match(text, sure) ?? matchAfterSubject(text) ?? match(text, weak)));
    }
    return known.get(text);
  }

  function match(text: string, among: Entry[]): string | undefined {
    const lower = text.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase());
    for (const { literals, names, translation, weight } of among) {
      const values = valuesOf(text, lower, literals);
      const isQuoted = (place: number): boolean => literals[place]?.endsWith("'") ?? false;
      const isUnderstood = (value: string, place: number): boolean => isQuoted(place) || VALUE.test(value) || clause(value) !== undefined;
      if (values && (weight >= SURE_WEIGHT || values.every(isUnderstood))) {
        return translation.replaceAll(PLACEHOLDER, (_, name: string, isWord: string) => {
          const place = names.indexOf(name);
          const value = values[place] ?? '';
          return (isWord || (value.includes(' ') && !isQuoted(place)) ? clause(value) : undefined) ?? value;
        });
      }
    }
    return undefined;
  }

  function matchAfterSubject(text: string): string | undefined {
    const [, subject = '', rest = ''] = SUBJECT.exec(text) ?? [];
    const said = match(rest, sure);
    return said && `${(subject.includes(' ') && clause(subject)) || subject} ${said}`;
  }

  return (text) => {
    if (known.size > MOST_REMEMBERED) {
      known.clear();
    }
    // Clauses are at the even places, and what ends them at the odd ones.
    const parts = text.split(BETWEEN_CLAUSES);
    const isName = (part: string, place: number): boolean => /^(?!warning$)[a-z]+$/.test(part) && parts[place + 1] === ': ';
    const said = parts.map((part, place) => (place % 2 === 0 && !isName(part, place) ? clause(part) : undefined));
    const end = (part: string, place: number): string | undefined =>
      (said[place - 1] ?? said[place + 1]) === undefined ? undefined : PUNCTUATION[part.trim()];
    return parts.map((part, place) => (place % 2 === 0 ? said[place] : end(part, place)) ?? part).join('');
  };
}

function entryOf(id: string, translation: string): Entry {
  const literals = id.toLowerCase().split(/\{\w+\}/);
  const names = [...id.matchAll(PLACEHOLDER)].map(([, name = '']) => name);
  return { literals, names, translation, weight: literals.join('').replaceAll(/[^a-z]/g, '').length };
}

/** What stands between the literals, if the text has them in this order from its beginning to its end. */
function valuesOf(text: string, lower: string, literals: string[]): string[] | undefined {
  const [first = '', last = ''] = [literals[0], literals.at(-1)];
  if (literals.length === 1) {
    return lower === first ? [] : undefined;
  }
  if (!lower.startsWith(first) || !lower.endsWith(last)) {
    return undefined;
  }
  const values = [];
  const end = text.length - last.length;
  let from = first.length;
  for (const literal of literals.slice(1, -1)) {
    const at = lower.indexOf(literal, from);
    if (at < 0) {
      return undefined;
    }
    values.push(text.slice(from, at));
    from = at + literal.length;
  }
  return from <= end ? [...values, text.slice(from, end)] : undefined;
}

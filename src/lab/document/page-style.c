/* The style sheet of HTML documents: light, dark, narrow and in print. */
#include "lab/document/page.h"

const char page_style[] =
    ":root{color-scheme:light dark;--paper:#fff;--ink:#1c2128;--dim:#57606a;--line:#d0d7de;"
    "--fill:#f3f5f7;--good:#1a7f37;--warning:#a86500;--bad:#c62828;--neutral:#57708c}\n"
    "@media screen and (prefers-color-scheme:dark){:root{--paper:#14181d;--ink:#e3e8ee;"
    "--dim:#9aa5b1;--line:#39424c;--fill:#20262e;--good:#4cc16a;--warning:#e3a72f;--bad:#ff7b72;"
    "--neutral:#8aa4c2}}\n"
    ".good{--tone:var(--good)}.warning{--tone:var(--warning)}.bad{--tone:var(--bad)}"
    ".neutral{--tone:var(--neutral)}\n"
    "body{font:15px/1.45 system-ui,'Segoe UI',Helvetica,Arial,sans-serif;max-width:58em;"
    "margin:2em auto;padding:0 1em;color:var(--ink);background:var(--paper);"
    "overflow-wrap:break-word}\n"
    "h1{font-size:1.6em;margin:0 0 .2em}h2{font-size:1.15em;margin:1.2em 0 .4em}"
    "h3{font-size:1em;margin:1em 0 .3em}h2,h3{break-after:avoid}\n"
    "p,ul{margin:.4em 0}ul{padding-left:1.3em}li ul{margin:0}\n"
    ".note,small{color:var(--dim);font-size:.88em}\n"
    "code{font:.88em ui-monospace,Menlo,Consolas,'DejaVu Sans Mono',monospace;"
    "unicode-bidi:isolate;overflow-wrap:anywhere;white-space:pre-wrap}\n"
    "p code,dd code{background:var(--fill);padding:0 .25em;border-radius:3px}dd "
    "code{display:inline-block;max-width:95%}\n"
    "hr{border:0;border-top:1px solid var(--line);margin:2em 0}\n"
    ".verdict{margin:.8em 0;padding:.4em 1em;border:1px solid var(--tone);border-left-width:.5em;"
    "border-radius:4px;background:color-mix(in srgb,var(--tone) 8%,var(--paper))}\n"
    ".verdict strong{font-size:1.3em;line-height:1.25;color:var(--tone)}\n"
    "dl{display:grid;grid-template-columns:minmax(7em,max-content) minmax(0,1fr);margin:.8em 0}\n"
    "dt,dd{margin:0;padding:.3em 0;border-top:1px solid var(--line)}"
    "dt{font-weight:600;padding-right:1.2em}\n"
    ".table{overflow-x:auto;margin:.5em 0}"
    "table{border-collapse:collapse;width:100%;font-size:.92em}\n"
    "th,td{border-bottom:1px solid var(--line);padding:.2em .6em;text-align:left;"
    "vertical-align:top}th{background:var(--fill)}tr{break-inside:avoid}\n"
    "td code{display:inline-block;width:max-content;max-width:22em}\n"
    "details{margin:.6em 0}summary{cursor:pointer;font-weight:600}\n"
    "figure{margin:.8em 0;line-height:1.25;break-inside:avoid}figure p{margin:0}"
    "figure b{font-size:1.15em;color:var(--tone)}\n"
    ".fan{display:grid;grid-template-columns:minmax(0,6fr) 3fr minmax(0,10fr);margin:.4em 0}\n"
    ".from,.to>div{display:flex;flex-direction:column;justify-content:center;padding:.2em .7em;"
    "background:var(--fill)}\n"
    ".from{margin:2px 0;border-right:4px solid var(--neutral)}\n"
    ".to{display:grid;grid-auto-rows:1fr}.to>div{margin:2px 0;border-left:4px solid var(--tone)}\n"
    ".bands{position:relative}.bands svg{position:absolute;width:100%;height:100%}"
    "path{fill:var(--tone);opacity:.5}\n"
    "@media screen and (max-width:36em){body{margin:1em auto}dl{display:block}"
    "dt{padding-bottom:0}dd{border:0;padding-top:0}figure{font-size:.85em}"
    ".fan{grid-template-columns:minmax(0,4fr) 1fr minmax(0,6fr)}table{min-width:36em}}\n"
    "@page{margin:14mm}\n"
    "@media print{body{font-size:9.5pt;line-height:1.35;max-width:none;margin:0;padding:0;"
    "print-color-adjust:exact}hr{break-after:page;border:0;margin:0}.table{overflow:visible}"
    "figure{font-size:.9em}.fan{grid-template-columns:minmax(0,6fr) 3fr minmax(0,12fr)}"
    "td code{max-width:16em}}\n";

const char *page_tone_class(enum page_tone tone)
{
	static const char *const classes[] = {[PAGE_NEUTRAL] = "neutral",
	    [PAGE_GOOD] = "good",
	    [PAGE_WARNING] = "warning",
	    [PAGE_BAD] = "bad"};

	return classes[tone];
}

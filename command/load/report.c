/* The HTML report of a load test: one file with inline SVG plots, no scripts and no external resources. */
#include <math.h>

#include "command/load/result.h"

enum { WIDTH = 520, HEIGHT = 250, LEFT = 62, RIGHT = 22, TOP = 10, BOTTOM = 42, TICKS = 4, TAIL_POINTS = 81 };

typedef struct plot {
    mesh_buf *out;
    double x_max, y_max;
    unsigned lines;
} plot;

static const char head[] =
    "<!doctype html>\n<html lang=\"en\"><meta charset=\"utf-8\">"
    "<meta name=\"viewport\" content=\"width=device-width,initial-scale=1\"><title>parley load test</title><style>\n"
    ":root{color-scheme:light dark}body{font:15px system-ui,sans-serif;max-width:70rem;margin:2rem auto;padding:0 "
    "1rem}\n"
    "pre{background:#8881;padding:1rem;border-radius:6px;overflow-x:auto}h2{font-size:1rem;margin:0}\n"
    "main{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(26rem,100%),1fr));gap:1.5rem}\n"
    "text{font-size:12px;fill:currentColor}line{stroke:#8884}section p{margin:.2rem 0}section b{margin-right:1em}\n"
    "polyline{fill:none;stroke:currentColor;stroke-width:2;stroke-linejoin:round}\n"
    ".c0{color:#2f7ed8}.c1{color:#d9730d}.c2,.passed{color:#1a9a62}.c3{color:#a05cc9}.failed{color:#d93838}\n"
    "</style>\n";

/* Returns the upper limit of an axis: `max`, rounded up so that the ticks are round numbers. */
static double axis_end(double max)
{
    double tick = fmax(max, 1) / TICKS, power = pow(10, floor(log10(tick))), lead = tick / power;
    return TICKS * power * (lead <= 1 ? 1 : lead <= 2 ? 2 : lead <= 2.5 ? 2.5 : lead <= 5 ? 5 : 10);
}

static double x_of(const plot *p, double x)
{
    return LEFT + x / p->x_max * (WIDTH - LEFT - RIGHT);
}

static double y_of(const plot *p, double y)
{
    return HEIGHT - BOTTOM - y / p->y_max * (HEIGHT - BOTTOM - TOP);
}

/* `names` is the legend. x_ticks replaces the numbers on the x axis unless it is NULL. */
static void begin_plot(const plot *p, const char *title, const char *const *names, size_t n_names, const char *x_label,
                       const char *const *x_ticks)
{
    mesh_buf_printf(p->out, "<section><h2>%s</h2><p>", title);
    for (size_t i = 0; i < n_names; i++) {
        mesh_buf_printf(p->out, "<b class=\"c%zu\">%s</b>", i, names[i]);
    }
    mesh_buf_printf(p->out, "</p><svg viewBox=\"0 0 %d %d\" role=\"img\" aria-label=\"%s\">\n", WIDTH, HEIGHT, title);
    for (int i = 0; i <= TICKS; i++) {
        double x = p->x_max * i / TICKS, y = p->y_max * i / TICKS;
        mesh_buf_printf(p->out, "<line x1=\"%d\" x2=\"%d\" y1=\"%.0f\" y2=\"%.0f\"/>", LEFT, WIDTH - RIGHT, y_of(p, y),
                        y_of(p, y));
        mesh_buf_printf(p->out, "<text x=\"%d\" y=\"%.0f\" text-anchor=\"end\">%.9g</text>", LEFT - 6, y_of(p, y) + 4,
                        y);
        mesh_buf_printf(p->out, "<text x=\"%.0f\" y=\"%d\" text-anchor=\"middle\">", x_of(p, x), HEIGHT - BOTTOM + 18);
        if (x_ticks != NULL) {
            mesh_buf_printf(p->out, "%s</text>\n", x_ticks[i]);
        } else {
            mesh_buf_printf(p->out, "%.9g</text>\n", x);
        }
    }
    mesh_buf_printf(p->out, "<text x=\"%.0f\" y=\"%d\" text-anchor=\"middle\">%s</text>\n", x_of(p, p->x_max / 2),
                    HEIGHT - 4, x_label);
}

static void begin_line(plot *p)
{
    mesh_buf_printf(p->out, "<polyline class=\"c%u\" points=\"", p->lines++);
}

static void put_point(const plot *p, double x, double y)
{
    mesh_buf_printf(p->out, "%.1f,%.1f ", x_of(p, x), y_of(p, y));
}

/* Plots n time series, starting with series number `first`. Each value is drawn as a horizontal step one second
 * wide. */
static void put_timeline(const load_result *r, const char *title, unsigned first, const char *const *names, unsigned n,
                         mesh_buf *out)
{
    double max = 0;
    for (size_t i = 0; i < r->n_points * n; i++) {
        max = fmax(max, r->points[i / n].values[first + i % n]);
    }
    plot p = { out, axis_end((double)r->n_points), axis_end(max), 0 };
    begin_plot(&p, title, names, n, "seconds", NULL);
    for (unsigned s = first; s < first + n; s++) {
        begin_line(&p);
        for (size_t i = 0; i < r->n_points; i++) {
            put_point(&p, (double)i, r->points[i].values[s]);
            put_point(&p, (double)i + 1, r->points[i].values[s]);
        }
        mesh_buf_puts(out, "\"/>\n");
    }
    mesh_buf_puts(out, "</svg></section>\n");
}

/* Plots latency by percentile. The x axis is logarithmic: its ticks are 0, 90, 99, 99.9 and 99.99. */
static void put_distribution(const load_result *r, mesh_buf *out)
{
    static const char *const ticks[] = { "0", "90", "99", "99.9", "99.99" };
    const load_latency shown[] = { load_result_main_latency(r), LOAD_ACK, LOAD_LAG };
    const char *names[] = { load_latency_names[shown[0]], "ack", "generator lag" };
    size_t n = r->latencies[LOAD_ACK].count > 0 ? 3 : 1;
    plot p = { out, TICKS, axis_end(fmax(load_result_ms(r, shown[0], 0.9999), load_result_ms(r, LOAD_ACK, 0.9999))),
               0 };
    begin_plot(&p, "Latency distribution (ms)", names, n, "percentile", ticks);
    for (size_t s = 0; s < n; s++) {
        begin_line(&p);
        for (int i = 0; i < TAIL_POINTS; i++) {
            double nines = (double)i * TICKS / (TAIL_POINTS - 1);
            put_point(&p, nines, load_result_ms(r, shown[s], 1 - pow(10, -nines)));
        }
        mesh_buf_puts(out, "\"/>\n");
    }
    mesh_buf_puts(out, "</svg></section>\n");
}

static void put_steps(const load_result *r, mesh_buf *out)
{
    double rate = 0, ms = 0;
    for (unsigned i = 0; i < r->n_steps; i++) {
        rate = fmax(rate, r->steps[i].rate);
        ms = fmax(ms, r->steps[i].p99_ms);
    }
    plot p = { out, axis_end(rate), axis_end(ms), 0 };
    begin_plot(&p, "Search: p99 by rate (ms)", (const char *const[]){ "passed", "failed" }, 2, "messages per second",
               NULL);
    for (const load_step *s = r->steps; s < r->steps + r->n_steps; s++) {
        mesh_buf_printf(out, "<circle class=\"c%d\" fill=\"currentColor\" r=\"4\" cx=\"%.1f\" cy=\"%.1f\"/>\n",
                        s->passed ? 0 : 1, x_of(&p, s->rate), y_of(&p, s->p99_ms));
    }
    mesh_buf_puts(out, "</svg></section>\n");
}

static void put_summary(const load_result *r, mesh_slice failures, mesh_buf *out)
{
    mesh_buf text = { 0 };
    load_summary_write(r, failures, &text);
    mesh_buf_puts(out, "<pre>");
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] == '<' || text.data[i] == '&') {
            mesh_buf_printf(out, "&#%d;", text.data[i]);
        } else {
            mesh_buf_put(out, text.data + i, 1);
        }
    }
    mesh_buf_puts(out, "</pre>\n");
    mesh_buf_fini(&text);
}

void load_report_write(const load_result *r, mesh_slice failures, mesh_buf *out)
{
    const char *verdict = failures.size == 0 ? "passed" : "failed";
    mesh_buf_puts(out, head);
    mesh_buf_printf(out, "<h1>parley load %s: <span class=\"%s\">%s</span></h1>\n", r->plan.scenario->name, verdict,
                    verdict);
    put_summary(r, failures, out);
    mesh_buf_puts(out, "<main>\n");
    if (r->n_steps > 0) {
        put_steps(r, out);
    }
    put_timeline(r, r->plan.scenario->logins ? "Login latency (ms)" : "Delivery latency (ms)", LOAD_SERIES_P50_MS,
                 (const char *const[]){ "p50", "p99" }, 2, out);
    put_distribution(r, out);
    put_timeline(r, "Throughput per second", LOAD_SERIES_SCHEDULED, load_series_names, 4, out);
    put_timeline(r, "Connections", LOAD_SERIES_CONNECTED, load_series_names + LOAD_SERIES_CONNECTED, 1, out);
    mesh_buf_puts(out, "</main></html>\n");
}

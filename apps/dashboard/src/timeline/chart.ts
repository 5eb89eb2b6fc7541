import type { AttemptOutcome } from '@das/contracts';
import { type Axis, type Period, createAxis, panView, toTime, toX, zoomView } from './axis.js';
import { drawDowntime, drawAxis, drawFolds, drawMarks, drawNames } from './draw-frame.js';
import { drawExceptions, drawRate, drawWork } from './draw-work.js';
import { listenToGestures } from './gestures.js';
import { readPalette, space, type Palette, type Scene, type TimelineData } from './scene.js';
import { type NodeGroup, type Row, type Rows, groupNodes, placeRows } from './rows.js';
import { type AttemptDetails, findAgain, findAttempt, moveSelection, readDetails } from './selection.js';

/** The data and the settings of the chart. */
export interface ChartInput {
  readonly data: TimelineData;
  readonly hidden: ReadonlySet<AttemptOutcome>;
  /** Expected end of a running job (ms since the submission). */
  readonly expectedEnd: number | undefined;
  /** End of the axis while the complete job is visible (ms since the submission). */
  readonly end: number;
}

/** The selected attempt, and the place of its details (px, relative to the canvas). */
export interface Selection {
  readonly details: AttemptDetails;
  readonly x: number;
  readonly y: number;
  /** If true, the details stay visible when the pointer leaves the attempt. */
  readonly isPinned: boolean;
}

interface Layout {
  readonly axis: Axis;
  readonly rows: Rows;
  /** Upper edge of the rows (px). */
  readonly top: number;
  readonly width: number;
  readonly height: number;
}

const zoomFactor = 2;
/** The pointer selects an attempt that is at most this far away (px). */
const pointerPx = 2;

/** The timeline on its canvas. It is redrawn only after a change, and at most once per frame. */
export class TimelineChart {
  #input: ChartInput | undefined;
  #layout: Layout | undefined;
  #palette: Palette | undefined;
  #frame = 0;
  /** Visible period, or undefined if the complete job is visible. */
  #view: Period | undefined;
  #selected: { readonly details: AttemptDetails; readonly isPinned: boolean } | undefined;
  /** In a large cluster, the nodes whose slots are shown separately. */
  readonly #open = new Set<string>();
  readonly #picture = document.createElement('canvas');
  readonly #resize = new ResizeObserver(() => this.draw());
  readonly #stopListening: () => void;

  constructor(
    private readonly canvas: HTMLCanvasElement,
    private readonly onSelect: (selection: Selection | undefined) => void,
    private readonly onView: (view: Period | undefined) => void,
    private readonly onOpen: (group: NodeGroup) => void,
  ) {
    this.#resize.observe(canvas.parentElement ?? canvas);
    this.#stopListening = listenToGestures(canvas, {
      zoom: (factor, x) => this.#zoom(factor, x),
      pan: (px) => this.#pan(px),
      point: (x, y) => this.#point(x, y),
      click: (x, y) => this.#click(x, y),
      leave: () => this.#selected?.isPinned === false && this.#select(-1),
    });
    // Text that was drawn before the fonts had loaded has the wrong width, so the chart is drawn again.
    void document.fonts.ready.then(() => this.draw());
  }

  close(): void {
    cancelAnimationFrame(this.#frame);
    this.#resize.disconnect();
    this.#stopListening();
  }

  show(input: ChartInput): void {
    this.#input = input;
    if (this.#selected !== undefined)
      this.#select(findAgain(input.data, this.#selected.details), this.#selected.isPinned);
    this.draw();
  }

  /** Reads the colors again after the theme has changed. */
  changeTheme(): void {
    this.#palette = undefined;
    this.draw();
  }

  zoomIn = (): void => this.#zoom(1 / zoomFactor);
  zoomOut = (): void => this.#zoom(zoomFactor);
  showAll = (): void => this.#show(undefined);
  closeDetails = (): void => this.#select(-1);

  /** Shows a period, for example the period that a note of the report describes. */
  showPeriod(period: Period): void {
    const margin = 0.1 * (period.to - period.from);
    this.#show({ from: Math.max(0, period.from - margin), to: Math.min(this.#whole.to, period.to + margin) });
  }

  /** Handles a key while the canvas has the focus. Returns whether the chart uses the key. */
  handleKey(key: string): boolean {
    const data = this.#input?.data;
    if (data === undefined) return false;
    const selected = this.#selected === undefined ? -1 : findAgain(data, this.#selected.details);
    if (key.startsWith('Arrow')) this.#selectNext(selected, key);
    else if (key === '+' || key === '=') this.zoomIn();
    else if (key === '-') this.zoomOut();
    else if (key === '0') this.showAll();
    else if (key === 'Enter' && selected >= 0) this.#select(selected, true);
    else if (key === 'Escape' && selected >= 0) this.#select(-1);
    else return false;
    return true;
  }

  /** Draws the chart in the next frame. */
  draw(): void {
    cancelAnimationFrame(this.#frame);
    this.#frame = requestAnimationFrame(() => this.#drawNow());
  }

  get #whole(): Period {
    return { from: 0, to: this.#input?.end ?? 1 };
  }

  #show(view: Period | undefined): void {
    this.#view = view;
    this.onView(view);
    this.draw();
  }

  #zoom(factor: number, x?: number): void {
    const axis = this.#layout?.axis;
    if (axis !== undefined) this.#show(zoomView(axis, factor, x ?? (axis.left + axis.right) / 2, this.#whole));
  }

  #pan(px: number): void {
    const axis = this.#layout?.axis;
    if (axis !== undefined && this.#view !== undefined) this.#show(panView(axis, px, this.#whole));
  }

  #findRow(y: number): Row | undefined {
    return this.#layout?.rows.rows.find(({ top, height }) => y >= top && y < top + height);
  }

  #find(x: number, y: number): number {
    const axis = this.#layout?.axis;
    const data = this.#input?.data;
    const row = this.#findRow(y);
    if (axis === undefined || data === undefined || row?.slot === undefined || x < axis.left || x > axis.right)
      return -1;
    const time = toTime(axis, x);
    return findAttempt(data.attempts, row.lanes, time, toTime(axis, x + pointerPx) - time);
  }

  #point(x: number, y: number): void {
    if (this.#selected?.isPinned !== true) this.#select(this.#find(x, y));
  }

  #click(x: number, y: number): void {
    const row = this.#findRow(y);
    const isName = this.#layout !== undefined && x < this.#layout.axis.left;
    const { slots = [], widths } = this.#input?.data.timeline ?? {};
    const group = groupNodes(slots).find(({ name }) => name === row?.node);
    if (group !== undefined && (group.nodes.length > 1 || widths !== undefined)) this.onOpen(group);
    else if (row !== undefined && (row.slot === undefined || (isName && this.#open.has(row.node)))) {
      if (!this.#open.delete(row.node)) this.#open.add(row.node);
      this.draw();
    } else this.#select(this.#find(x, y), true);
  }

  #selectNext(from: number, key: string): void {
    const layout = this.#layout;
    const data = this.#input?.data;
    if (layout === undefined || data === undefined) return;
    const { attempts } = data;
    const start = this.#view?.from ?? 0;
    const next =
      from < 0 ? attempts.end.findIndex((end) => end > start) : moveSelection(attempts, layout.rows, from, key);
    this.#select(next, this.#selected?.isPinned);
    const begin = attempts.start[next] ?? 0;
    const end = attempts.end[next] ?? 0;
    if (this.#view === undefined || (end > this.#view.from && begin < this.#view.to)) return;
    const length = this.#view.to - this.#view.from;
    const left = Math.max(0, Math.min(this.#whole.to - length, (begin + end - length) / 2));
    this.#show({ from: left, to: left + length });
  }

  #select(index: number, isPinned = false): void {
    const details = this.#input && index >= 0 ? readDetails(this.#input.data, index) : undefined;
    const before = this.#selected;
    this.#selected = details && { details, isPinned };
    if (before !== undefined || details !== undefined) this.draw();
  }

  #drawNow(): void {
    const input = this.#input;
    const g = this.canvas.getContext('2d');
    if (input === undefined || g === null) return;
    const palette = (this.#palette ??= readPalette());
    const layout = (this.#layout = this.#place(g, input, palette));
    const ratio = window.devicePixelRatio;
    resize(this.canvas, layout, ratio);
    g.setTransform(ratio, 0, 0, ratio, 0, 0);
    g.clearRect(0, 0, layout.width, layout.height);
    const rateTop = layout.rows.bottom + space.gap;
    const scene = {
      ...layout,
      ...input,
      g,
      palette,
      ratio,
      top: layout.top,
      rateTop,
      rateBottom: rateTop + space.rate,
    };
    drawScene(scene, this.#picture);
    this.#drawSelection(scene);
  }

  #place(g: CanvasRenderingContext2D, { data, end, expectedEnd }: ChartInput, palette: Palette): Layout {
    const width = this.canvas.parentElement?.clientWidth ?? 0;
    const hasMarks = data.timeline.marks.length > 0 || expectedEnd !== undefined;
    const top = hasMarks ? space.marks : space.top;
    const rows = placeRows(data.timeline.slots, this.#open, top, data.timeline.widths !== undefined);
    g.font = `500 12.5px ${palette.sans}`;
    const names = new Set([...rows.rows.map(({ node }) => node), 'peak 000']);
    const nameWidth = Math.max(...[...names].map((name) => g.measureText(name).width));
    const left = space.left + Math.min(nameWidth, width * (data.timeline.widths ? 0.3 : 0.2)) + 14;
    const axis = createAxis(this.#view ?? { from: 0, to: end }, data.idle, left, width - space.right);
    return { axis, rows, top, width, height: rows.bottom + space.gap + space.rate + space.axis };
  }

  #drawSelection({ g, axis, rows, palette, data }: Scene): void {
    const selected = this.#selected;
    const index = selected === undefined ? -1 : findAgain(data, selected.details);
    const row = rows.rows[rows.rowOfLane[data.attempts.lane[index] ?? -1] ?? -1];
    if (selected === undefined || row === undefined) return this.onSelect(undefined);
    const left = Math.max(axis.left, toX(axis, data.attempts.start[index] ?? 0));
    const right = Math.min(axis.right, toX(axis, data.attempts.end[index] ?? 0));
    g.strokeStyle = palette.text;
    g.lineWidth = 2;
    g.strokeRect(left - 1, row.top - 1, Math.max(4, right - left + 1), row.height + 1);
    g.lineWidth = 1;
    this.onSelect({ ...selected, x: left, y: row.top + row.height + 4 });
  }
}

function drawScene(scene: Scene, picture: HTMLCanvasElement): void {
  drawAxis(scene);
  drawDowntime(scene);
  drawWork(scene, picture);
  drawExceptions(scene);
  drawRate(scene);
  drawMarks(scene);
  drawFolds(scene);
  drawNames(scene);
}

/** Sets the size of the canvas only if it has changed, because setting it deletes the picture. */
function resize(canvas: HTMLCanvasElement, { width, height }: Layout, ratio: number): void {
  const columns = Math.round(width * ratio);
  const lines = Math.round(height * ratio);
  if (canvas.width === columns && canvas.height === lines) return;
  canvas.width = columns;
  canvas.height = lines;
  canvas.style.width = `${width}px`;
  canvas.style.height = `${height}px`;
}

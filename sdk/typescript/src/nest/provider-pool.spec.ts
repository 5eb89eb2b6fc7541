import { Controller, Get, Injectable, Module, type ModuleMetadata, NotFoundException, Scope } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import request from 'supertest';
import { DAS_OPTIONS, DasModule, InjectRemote, type Remote, getRemoteToken, withSignal } from '../nest.js';

const events: string[] = [];

class MissingPhoto extends NotFoundException {}

@Injectable()
class Photos {
  readonly describe = (photo: { takenAt: Date }) => ({ year: photo.takenAt.getUTCFullYear(), bytes: Buffer.of(1) });

  find(): never {
    throw new MissingPhoto({ reason: 'deleted' });
  }

  wait(): Promise<never> {
    return new Promise(() => undefined);
  }

  onModuleInit = () => events.push('init');
  onModuleDestroy = () => events.push('destroy');
}

@Injectable({ scope: Scope.REQUEST })
class Counter {
  #count = 0;
  count = () => ++this.#count;
}

@Module({ providers: [Photos, Counter] })
class PhotosModule {}

@Controller()
class PhotosController {
  constructor(@InjectRemote(Photos) readonly photos: Remote<Photos>) {}

  @Get('remote')
  findRemotely(): Promise<never> {
    return this.photos.find();
  }

  @Get('local')
  findLocally(): never {
    return new Photos().find();
  }
}

const target = { file: __filename, module: PhotosModule, providers: [Photos, Counter] };

async function start({
  imports = [DasModule.registerPool(target)],
  controllers = [PhotosController],
}: ModuleMetadata = {}) {
  const builder = Test.createTestingModule({ imports: [DasModule.forRoot(), ...imports], controllers });
  const module = await builder.overrideProvider(DAS_OPTIONS).useValue({ local: true }).compile();
  return module.createNestApplication({ logger: false }).init();
}

describe('a pool of providers without a cluster', () => {
  it('copies the values, and runs the hooks once', async () => {
    events.length = 0;
    const app = await start();
    const { photos } = app.get(PhotosController);
    const counter = app.get<Remote<Counter>>(getRemoteToken(Counter));
    expect(await photos.describe({ takenAt: new Date(0) })).toEqual({ year: 1970, bytes: Buffer.of(1) });
    await expect(photos.describe({ takenAt: Date.now as never })).rejects.toThrow(
      'arguments[0].takenAt cannot be sent',
    );
    await counter.count();
    expect(await counter.count()).toBe(1);
    await expect(withSignal(photos, AbortSignal.timeout(1)).wait()).rejects.toMatchObject({ name: 'TimeoutError' });
    await app.close();
    expect(events).toEqual(['init', 'destroy']);
  });

  it('gives the same response for an HttpException as a local provider', async () => {
    const app = await start({
      imports: [DasModule.registerPoolAsync({ ...target, useFactory: () => ({ retries: 1 }) })],
    });
    const get = (path: string) =>
      request(app.getHttpServer())
        .get(path)
        .then(({ status, text }) => ({ status, text }));
    expect(await get('/remote')).toEqual(await get('/local'));
    await expect(app.get(PhotosController).photos.find()).rejects.toBeInstanceOf(NotFoundException);
    await app.close();
  });

  it('explains a bundled application, a missing provider, and a module that registers its own pool', async () => {
    // This is what `require.resolve` returns after webpack.
    await expect(start({ imports: [DasModule.registerPool({ ...target, file: 17 as never })] })).rejects.toThrow(
      'second entry',
    );

    class Other {}
    const imports = [DasModule.registerPool({ ...target, providers: [Other] })];
    events.length = 0;
    await expect(start({ imports, controllers: [] })).rejects.toThrow('has no provider Other');
    expect(events).toEqual(['init', 'destroy']);

    class Looping {}
    Module({ imports: [DasModule.registerPool({ ...target, module: Looping })] })(Looping);
    await expect(start({ imports: [Looping], controllers: [] })).rejects.toThrow('must not register that pool again');
  });
});

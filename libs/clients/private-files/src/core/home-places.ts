/* The entries of a home that a remote worker may read although its job does not name them (ADR 29). A missing one costs only a hint. */

/** Splits a list of paths. `a/{b,c}` stands for `a/b a/c`. */
export const parsePlaces = (text: string): readonly string[] =>
  text.split(/\s+/).flatMap((entry) => {
    const [start = '', choices = '', end = ''] = entry.split(/[{}]/);
    return choices.split(',').map((choice) => start + choice + end);
  });

/** These folders of a home contain the data of all programs. */
export const sharedInHome = parsePlaces('.config .cache .local .local/{share,state}');

/** The places into which package managers install. */
export const softwarePlaces =
  parsePlaces(`.local/{bin,lib} .local/share/{fonts,gem,uv/python,virtualenvs,mise/installs} .fonts .rustup
  .cargo/{bin,registry,git} .gem/ruby .julia/{packages,artifacts,juliaup} .m2/repository .virtualenvs .conda/envs go/{bin,pkg}
  .conan2/p .nuget/packages .cabal/{bin,store} .ghcup .sdkman/candidates .TinyTeX .local/share/{uv/tools,pipx/venvs} .duckdb/extensions
  .pyenv/version{,s} .asdf/installs node_modules R/{x86_64-pc-linux-gnu-library,x86_64-redhat-linux-gnu-library,aarch64-unknown-linux-gnu-library}`);

/** Compilers, interpreters and the C library search the folders of these variables, as a shell searches PATH. */
export const searchPathVariables =
  parsePlaces(`PATH LD_LIBRARY_PATH CPATH C_INCLUDE_PATH CPLUS_INCLUDE_PATH LIBRARY_PATH PKG_CONFIG_PATH
  CLASSPATH JAVA_HOME NODE_PATH PERL5LIB PYTHONPATH VIRTUAL_ENV CONDA_PREFIX RUBYLIB GEM_HOME GEM_PATH R_LIBS R_LIBS_USER R_LIBS_SITE
  GOPATH GOROOT RUSTUP_HOME TEXINPUTS BIBINPUTS TEXMFHOME OCTAVE_PATH LOCPATH TESSDATA_PREFIX PHPRC`);

/** The settings of tools that items run. Their files are searched for secrets. */
export const settingPlaces =
  parsePlaces(`.git{config,ignore,ignore_global,attributes} .curlrc .wgetrc .popt .jq .inputrc .terminfo
  .vimrc .editorconfig .sqliterc .parallel .Rprofile .R/Makevars .condarc .python-version .tool-versions .npmrc .gemrc
  .cargo/config{,.toml} .octaverc .gnuplot .ffmpeg .latexmkrc .fonts.conf .keras/keras.json .julia/{config,dev,environments}
  .gdal .clang-{tidy,format} .conan2/{profiles,settings.yml,global.conf} .magick .ExifTool_config .duckdbrc .mlrrc .ripgreprc .pandoc
  .shellcheckrc .pylintrc .flake8 .mypy.ini .prettierrc .rustfmt.toml .perltidyrc .tidyrc .povray .embossrc .rootrc .astropy/config
  .config/{ruff,black,mypy,yamllint,shellcheckrc,rustfmt,latexmk,octave/octaverc}
  .config/{git,pip,uv,go,ccache,fontconfig,matplotlib,ImageMagick,snakemake,user-dirs.dirs} .local/share/pandoc`);

/** The source code within the {@link settingPlaces}. People edit these packages, so no host may keep them as software. */
export const sourceInSettings = /\/\.julia\/dev\/[^/]+\/(src|ext)\//;

/** Downloaded models and other data. Scripts also keep their results there, so no change is discarded. */
export const downloadPlaces =
  parsePlaces(`.cache/{torch,whisper,clip,ms-playwright} .cache/huggingface/{hub,transformers} .keras/models
  .local/share/{proj,cartopy} .cache/typst/packages .EasyOCR/model .u2net nltk_data scikit_learn_data
  .texlive202{2,3,4,5,6,7}`);

/** The caches of fonts, compilers and packages. Their programs rebuild them, so a remote worker discards their changes. */
export const cachePlaces =
  parsePlaces(`.cache/{fontconfig,dconf,matplotlib,go-build,ccache,uv,R/renv,snakemake,torch/kernels}
  .cache/huggingface/{modules,hub/.locks} .nv .triton .ccache .npm .parallel/tmp .pytest_cache .config/go/telemetry
  .cargo/.{package-cache,package-cache-mutate,global-cache} .julia/{compiled,logs/manifest_usage.toml}
  .texlive202{2,3,4,5,6,7}/texmf-var`);

/** The folders in which tools log each run. A log has the arguments of a command, so a remote worker finds these folders empty. */
export const logPlaces = parsePlaces('.npm/_logs');
